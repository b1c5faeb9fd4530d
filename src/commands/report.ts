import {ApiCommand} from '../cli/base/api.js'
import {createCommand} from '../cli/oclif/scope.js'
import {parseNested} from '../cli/parser/parse_nested.js'
import {
  formatOmissionWarning,
  listNodeParts,
  listVhostParts,
  nodeToolParts,
  type ReportPart,
} from '../cli/runners/report_parts.js'
import * as overview from '../client/api/overview.js'
import * as vhosts from '../client/api/vhosts.js'
import {compareBytes} from '../lib/byte_order.js'
import {MissingFromApi, StatisticsDisabled, ToolError, UsageError} from '../lib/errors.js'

export default class Report extends ApiCommand<typeof Report> {
  static override summary = 'Print a status report of a node, its cluster and every virtual host, for support'
  static override aliases = ['diagnostics:report']
  static override examples = ['<%= config.bin %> <%= command.id %> > report.txt']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['monitoring']
  static override limitation =
    "the report omits the node's command-line arguments and environment variables, and has the limitations of the included commands; errors in individual sections go to stderr"
  static override access = 'the monitoring tag; the administrator tag to see all parts'
  static override exits = {partial: 'Some parts of the report are missing'}
  static override effect = 'read' as const
  static override actsOnNode = true

  #failedCount = 0

  protected override validate() {
    if (this.flags.formatter !== undefined) throw new UsageError('"Only report formatter is supported"')
  }

  protected override banner() {
    return `Reporting server status of node ${this.flags.node} ...`
  }

  protected override async work() {
    await this.via.prefer('does not show the command-line arguments and environment variables of the node')
    const {rabbitmq_version: version} = await overview.get(this.client)
    // The parts need not check the node again.
    const {node} = this.flags
    if (node) this.connection.confirmNode(node)
    // Nor need each of them wait for the statistics.
    await this.client.awaitStatistics()
    this.connection.settings = {...this.connection.settings, waitsForStatistics: false}
    const names = (await vhosts.list(this.client, ['name'])).map(({name}) => name).sort(compareBytes)
    for (const part of nodeToolParts) this.io.warn(formatOmissionWarning(part, "it requires the node's CLI tools."))
    for (const part of listNodeParts(version)) await this.#runPart(part)
    for (const vhost of names) for (const part of listVhostParts(version)) await this.#runPart(part, vhost)
    if (this.#failedCount > 0)
      throw new ToolError(`The report is incomplete. Failed sections: ${this.#failedCount}.`, 'partial')
  }

  /** The report continues when a part fails. */
  async #runPart(part: ReportPart, vhost?: string) {
    const {quiet, silent} = this.flags
    const argv = [...(vhost === undefined ? [] : ['-p', vhost]), ...(quiet ? ['-q'] : []), ...(silent ? ['-s'] : [])]
    this.io.print('\n')
    try {
      const {context, config, connection} = this
      const invocation = await parseNested(context, config, part.id, [...argv, ...(part.columns ?? [])])
      await createCommand({invocation, context, parent: connection}).start()
    } catch (error) {
      const text = formatOmissionWarning(part, (error as Error).message, vhost)
      if (error instanceof MissingFromApi && !(error instanceof StatisticsDisabled)) return this.io.warn(text)
      this.#failedCount++
      this.io.alert(text)
    }
  }
}
