import * as Args from '@oclif/core/args'
import {RemovalCommand} from '../cli/base/removal.ts'
import {policyColumns} from '../cli/flags/policies.ts'
import {bulkFlags, bulkVhostsFlag, ifExistsFlag, vhost} from '../cli/parser/flags.ts'
import * as policies from '../client/api/policies/index.ts'
import type {HttpClient} from '../client/http/client.ts'
import type {NamedPolicy} from '../model/policy.ts'

export default class ClearPolicy extends RemovalCommand<typeof ClearPolicy, NamedPolicy> {
  static override summary = 'Delete a policy'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders limit']
  static override section = 'Policies'
  static override guides = ['parameters']
  static override access = 'the policymaker tag and access to the virtual host'
  static override verifyWith = 'list_policies'
  static override args = {name: Args.string({required: true, description: 'Name of the policy to delete'})}
  static override flags = {...vhost, ...ifExistsFlag, ...bulkFlags, ...bulkVhostsFlag}
  static override columns = policyColumns
  static override defaultColumns = ['name', 'pattern', 'definition']
  static override wording = {one: 'policy', many: 'policies', verb: 'delete', done: 'deleted'}

  protected readonly targets = {
    list: () => this.listInScope((vhost) => policies.listInVhost(this.client, 'policies', vhost)),
    remove: ({vhost, name}: NamedPolicy, client: HttpClient) => policies.clear(client, 'policies', vhost, name),
  }

  protected override banner() {
    return `Clearing policy "${this.args.name}" on vhost "${this.flags.vhost}" ...`
  }

  protected override async perform() {
    await policies.clear(this.client, 'policies', this.flags.vhost, this.args.name)
  }
}
