import {StatusCommand} from '../cli/base/status.ts'
import * as health from '../client/api/health.ts'
import {nodeSupports} from '../client/api/versions.ts'
import {termMap} from '../lib/erlang/term.ts'
import {ToolError} from '../lib/errors.ts'

const advice = 'Use one of the options covered in https://www.rabbitmq.com/monitoring.html#health-checks instead.'

export default class NodeHealthCheck extends StatusCommand<typeof NodeHealthCheck> {
  static override summary = 'Run the deprecated health check of a node; does nothing from 3.13 on'
  static override aliases = ['diagnostics:node_health_check']
  static override section = 'Deprecated'
  static override guides = ['monitoring']
  static override limitation = 'the API has this check up to 3.12; from 3.13 on it does nothing, as in rabbitmqctl'
  static override access = 'the management tag'
  static override defaultTimeout = 70

  protected override async banner() {
    if (await nodeSupports(this.client, 'cliNoNodeHealthCheck'))
      return `This command is DEPRECATED and is a no-op. It will be removed in a future version. \n${advice}`
    return [
      'This command is DEPRECATED and will be removed in a future version.',
      'It performs intrusive, opinionated health checks and requires a fully booted node.',
      advice,
      `Timeout: ${this.flags.timeout} seconds ...`,
      `Checking health of node ${this.flags.node} ...`,
    ].join('\n')
  }

  protected override async work() {
    const {node} = this.flags
    if (!(await nodeSupports(this.client, 'cliNoNodeHealthCheck'))) {
      const reason = await health.checkNode(this.client, this.connection.settings.node?.name)
      if (reason !== undefined) throw ToolError.block(`Error: health check failed. Message: ${reason}`, 'software')
      await this.printer.printValue('Health check passed')
    } else if (this.printer.isObjectFormat) await this.printer.printValue(termMap({node, result: 'ok'}))
  }
}
