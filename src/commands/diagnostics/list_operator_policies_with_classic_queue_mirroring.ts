import {ListCommand} from '../../cli/base/list.ts'
import {mirroringPolicyColumns} from '../../cli/flags/policies.ts'
import * as policies from '../../client/api/policies/index.ts'
import type {NamedPolicy} from '../../model/policy.ts'

export default class ListOperatorPoliciesWithClassicQueueMirroring extends ListCommand<
  typeof ListOperatorPoliciesWithClassicQueueMirroring,
  NamedPolicy
> {
  static override summary = 'List the operator policies that mirror classic queues, in all virtual hosts'
  static override aliases = ['queues:list_operator_policies_with_classic_queue_mirroring']
  static override usage = 'list_operator_policies_with_classic_queue_mirroring [--no-table-headers]'
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['ha']
  static override access = 'the administrator tag'
  static override columns = mirroringPolicyColumns
  static override key = ['vhost', 'name']

  protected readonly listing = {subject: 'operator policies with classic queue mirroring'}

  protected override items() {
    return policies.listMirroring(this.client, 'operator-policies')
  }
}
