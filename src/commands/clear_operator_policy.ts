import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {ifExistsFlag, vhost} from '../cli/parser/flags.ts'
import * as policies from '../client/api/policies/index.ts'

export default class ClearOperatorPolicy extends ActionCommand<typeof ClearOperatorPolicy> {
  static override summary = 'Delete an operator policy'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders ceiling']
  static override section = 'Policies'
  static override guides = ['parameters']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_operator_policies'
  static override args = {name: Args.string({required: true, description: 'Name of the policy to delete'})}
  static override flags = {...vhost, ...ifExistsFlag}

  protected override banner() {
    return `Clearing operator policy "${this.args.name}" on vhost "${this.flags.vhost}" ...`
  }

  protected override async perform() {
    await policies.clear(this.client, 'operator-policies', this.flags.vhost, this.args.name)
  }
}
