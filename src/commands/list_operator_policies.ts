import {extensionColumnArgs, ListCommand} from '../cli/base/list.ts'
import {policyColumns} from '../cli/flags/policies.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import * as policies from '../client/api/policies/index.ts'
import type {NamedPolicy} from '../model/policy.ts'

export default class ListOperatorPolicies extends ListCommand<typeof ListOperatorPolicies, NamedPolicy> {
  static override summary = 'List the operator policies of a virtual host'
  static override aliases = ['diagnostics:list_operator_policies']
  static override usage = 'list_operator_policies [--vhost <vhost>] [--no-table-headers]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders']
  static override section = 'Policies'
  static override guides = ['parameters']
  static override access = 'the management tag and access to the virtual host'
  static override args = extensionColumnArgs
  static override flags = {...vhost, ...timeout}
  static override columns = policyColumns

  protected get listing() {
    return {subject: 'operator policy overrides', vhost: `"${this.flags.vhost}"`}
  }

  protected override items(_fields: string[], vhost: string | undefined) {
    return policies.listInVhost(this.client, 'operator-policies', vhost)
  }
}
