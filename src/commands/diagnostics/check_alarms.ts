import {CheckCommand} from '../../cli/base/check.ts'
import {formatAlarms, toAlarmsObject} from '../../cli/views/checks.ts'
import * as health from '../../client/api/health.ts'
import type {CheckResult} from '../../output/check_result.ts'

export default class CheckAlarms extends CheckCommand<typeof CheckAlarms> {
  static override summary = 'Fail if a resource alarm is in effect in the cluster'
  static override examples = ['<%= config.bin %> <%= command.id %> --silent']
  static override guides = ['alarms', 'monitoring']
  static override access = 'the management tag; the monitoring tag to see which node has an alarm'

  protected override banner() {
    return `Asking node ${this.flags.node} to report any local resource alarms ...`
  }

  protected override async probe(): Promise<CheckResult> {
    const {node} = this.flags
    const alarms = await health.listAlarms(this.client)
    const metrics = [{label: 'alarms', value: alarms.length}]
    if (alarms.length === 0)
      return {status: 'OK', summary: `Node ${node} reported no alarms, local or clusterwide`, metrics}
    return {
      status: 'CRITICAL',
      summary: formatAlarms(alarms),
      object: {result: 'error', ...toAlarmsObject(alarms, node)},
      metrics,
    }
  }
}
