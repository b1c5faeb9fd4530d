import {StatusCommand} from '../../cli/base/status.ts'
import {formatAlarms, toAlarmsObject} from '../../cli/views/checks.ts'
import * as health from '../../client/api/health.ts'

export default class Alarms extends StatusCommand<typeof Alarms> {
  static override summary = 'List the resource alarms in effect in the cluster'
  static override examples = ['<%= config.bin %> <%= command.id %> --json']
  static override guides = ['alarms', 'monitoring']
  static override access = 'the management tag; the monitoring tag to see which node has an alarm'

  protected override banner() {
    return `Asking node ${this.flags.node} to report any known resource alarms ...`
  }

  protected override async work() {
    const {node} = this.flags
    const alarms = await health.listAlarms(this.client)
    if (alarms.length > 0)
      return this.printer.printMessage(formatAlarms(alarms), {result: 'ok', ...toAlarmsObject(alarms, node)})
    const message = `Node ${node} reported no alarms, local or clusterwide`
    return this.printer.printMessage(message, {result: 'ok', node, alarms: []})
  }
}
