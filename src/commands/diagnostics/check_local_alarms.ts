import {CheckCommand} from '../../cli/base/check.ts'
import {formatAlarms, toAlarmsObject} from '../../cli/views/checks.ts'
import * as health from '../../client/api/health.ts'
import {nodeSupports} from '../../client/api/versions.ts'
import type {CheckResult} from '../../output/check_result.ts'

export default class CheckLocalAlarms extends CheckCommand<typeof CheckLocalAlarms> {
  static override summary = 'Fail if a resource alarm is in effect on the node'
  static override description =
    'Fail if a resource alarm is in effect on the node; never fails from 4.3 on, like rabbitmq-diagnostics: use check_alarms instead'
  static override examples = ['<%= config.bin %> <%= command.id %> --silent']
  static override section = 'Deprecated'
  static override guides = ['alarms', 'monitoring']
  static override access = 'the management tag'

  /** From 4.3 on, rabbitmq-diagnostics reports success without reading the alarms. */
  async #isNoOp() {
    return !this.printer.isNagios && nodeSupports(this.client, 'cliNoLocalAlarms')
  }

  protected override async banner() {
    if (await this.#isNoOp())
      return 'This command is DEPRECATED and is a no-op. It will be removed in a future version.'
    return `Asking node ${this.flags.node} to report any local resource alarms ...`
  }

  protected override async probe(): Promise<CheckResult> {
    const {node} = this.flags
    const alarms = (await this.#isNoOp()) ? [] : await this.#alarms()
    const metrics = [{label: 'alarms', value: alarms.length}]
    if (alarms.length === 0) return {status: 'OK', summary: `Node ${node} reported no local alarms`, metrics}
    const {local = []} = toAlarmsObject(alarms, node)
    const message = `Node ${node} reported local alarms`
    return {
      status: 'CRITICAL',
      summary: formatAlarms(alarms),
      layout: 'block',
      object: {result: 'error', local, message},
      metrics,
    }
  }

  async #alarms() {
    const {node} = this.flags
    if (await this.node.isServing()) return health.listLocalAlarms(this.client, node)
    return (await health.listAlarms(this.client)).filter((alarm) => alarm.node === node)
  }
}
