import {CheckCommand} from '../../cli/base/check.ts'
import {mirroringPolicyColumns} from '../../cli/flags/policies.ts'
import * as policies from '../../client/api/policies/index.ts'
import {termMap} from '../../lib/erlang/term.ts'
import type {NamedPolicy} from '../../model/policy.ts'
import type {CheckResult} from '../../output/check_result.ts'
import {toRow} from '../../output/columns.ts'

export default class CheckIfClusterHasClassicQueueMirroringPolicy extends CheckCommand<
  typeof CheckIfClusterHasClassicQueueMirroringPolicy
> {
  static override summary = 'Fail if a policy or an operator policy mirrors classic queues'
  static override aliases = ['queues:check_if_cluster_has_classic_queue_mirroring_policy']
  static override examples = ['<%= config.bin %> <%= command.id %> --silent']
  static override guides = ['ha']
  static override access = 'the administrator tag'

  protected override banner() {
    return 'Checking if cluster has any classic queue mirroring policy ...'
  }

  protected override async probe(): Promise<CheckResult> {
    const userPolicies = await policies.listMirroring(this.client, 'policies')
    const operatorPolicies = await policies.listMirroring(this.client, 'operator-policies')
    const metrics = [{label: 'mirroring_policies', value: userPolicies.length + operatorPolicies.length}]
    if (userPolicies.length + operatorPolicies.length === 0) {
      return {status: 'OK', summary: 'Cluster reported no policies that enable classic queue mirroring', metrics}
    }
    const lines = [
      ...userPolicies.map(({name}) => `Policy ${name} enables classic queue mirroring`),
      ...operatorPolicies.map(({name}) => `Operator policy ${name} enables classic queue mirroring`),
    ]
    const object = {
      result: 'error',
      policies: userPolicies.map(toPolicyTerm),
      operator_policies: operatorPolicies.map(toPolicyTerm),
      message: 'Cluster reported policies enabling classic queue mirroring',
    }
    return {status: 'CRITICAL', summary: lines.join('\n'), object, metrics}
  }
}

const toPolicyTerm = (policy: NamedPolicy) =>
  termMap(Object.fromEntries(toRow(mirroringPolicyColumns, Object.keys(mirroringPolicyColumns), policy)))
