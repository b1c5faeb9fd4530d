import {ListCommand} from '../cli/base/list.ts'
import {StatusCommand} from '../cli/base/status.ts'
import {createCommand, parseNested} from '../cli/oclif/scope.ts'
import * as overview from '../client/api/overview.ts'
import {listVhostsIfAllReadable} from '../client/api/session/access.ts'
import * as vhosts from '../client/api/vhosts/index.ts'
import {VhostNotFound} from '../client/broker_errors.ts'
import {compareBytes} from '../lib/byte_order.ts'
import {groupBy} from '../lib/collections.ts'
import {ignoreError, MissingFromApi, StatisticsDisabled, ToolError, UsageError} from '../lib/errors.ts'
import {concurrency, mapConcurrently, mapInOrder} from '../lib/parallel.ts'
import {supports} from '../model/capabilities.ts'
import {DeferredOutput} from '../output/capture.ts'
import {splitNames} from '../output/columns.ts'
import type {Context} from '../output/context.ts'

export default class Report extends StatusCommand<typeof Report> {
  static override summary = 'Print a status report of a node, its cluster and every virtual host, for support'
  static override aliases = ['diagnostics:report']
  static override examples = ['<%= config.bin %> <%= command.id %> > report.txt']
  static override guides = ['monitoring']
  static override limitation =
    "the report omits the node's command-line arguments and environment variables, and has the limitations of the included commands; errors in individual sections go to stderr"
  static override access = 'the monitoring tag; the administrator tag to see all parts'
  // The usage line of rabbitmqctl does not list --timeout.
  static override flags = {}
  static override exits = {partial: 'Some parts of the report are missing'}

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
    this.connection.confirmNode(this.flags.node)
    // Nor need each of them wait for the statistics.
    await this.client.awaitStatistics()
    this.connection.settings = {...this.connection.settings, waitsForStatistics: false}
    const names = (await vhosts.listNames(this.client)).sort(compareBytes)
    for (const part of nodeToolParts) this.io.warn(formatOmissionWarning(part, "it requires the node's CLI tools."))
    for (const part of listNodeParts(version)) await this.#runPart(this.context, part)
    // These responses are the same for each virtual host.
    this.connection.client = this.client.withCache(/^\/api\/(whoami|overview|parameters|global-parameters)(\?|$)/)
    const warnings = new Set<string>()
    const vhostParts = (await this.#prefersClusterWideLists(names))
      ? await mapConcurrently(listVhostParts(version), (part) => this.#withItems(part, warnings))
      : listVhostParts(version)
    const runVhost = async (vhost: string) => {
      const output = new DeferredOutput(this.context)
      for (const part of vhostParts) await this.#runPart(output.context, part, vhost)
      return output
    }
    for await (const output of mapInOrder(names, runVhost)) output.flush(warnings)
    if (this.#failedCount > 0)
      throw new ToolError(`The report is incomplete. Failed sections: ${this.#failedCount}.`, 'partial')
  }

  /** Cluster-wide lists save no time for few virtual hosts, and would not fit into memory for a large cluster. */
  async #prefersClusterWideLists(names: readonly string[]): Promise<boolean> {
    if (names.length <= concurrency || (await overview.isLarge(this.client, 'queues', 'exchanges'))) return false
    return (await listVhostsIfAllReadable(this.client)) !== undefined
  }

  /** Adds `itemsByVhost` to a part. If that fails, its command is later run once for each virtual host. */
  async #withItems(part: ReportPart, warnings: Set<string>): Promise<ReportPart> {
    if (part.isGlobal) return part
    const output = new DeferredOutput(this.context)
    const command = await this.#createCommand(output.context, part, ['--all-vhosts', '--quiet'])
    let result = part
    if (command instanceof ListCommand)
      command.collect = (items: {vhost: string}[]) => {
        result = {...part, itemsByVhost: groupBy(items, ({vhost}) => vhost)}
        output.flush(warnings)
      }
    await command.start().catch(ignoreError(ToolError))
    return result
  }

  async #createCommand(context: Context, {id, columns = []}: ReportPart, argv: readonly string[]) {
    const invocation = await parseNested(context, this.config, id, [...argv, ...columns])
    const command = createCommand({invocation, context, parent: this.connection})
    if (command instanceof ListCommand) command.isReportPart = true
    return command
  }

  /** Runs one command of the report. A failure is reported, and the report continues. */
  async #runPart(context: Context, part: ReportPart, vhost?: string) {
    const {quiet, silent} = this.flags
    const argv = [...(vhost === undefined ? [] : ['-p', vhost]), ...(quiet ? ['-q'] : []), ...(silent ? ['-s'] : [])]
    const {io} = context
    io.print('\n')
    try {
      const command = await this.#createCommand(context, part, argv)
      if (command instanceof ListCommand && part.itemsByVhost) command.collected = part.itemsByVhost.get(vhost) ?? []
      await command.start()
    } catch (error) {
      // The virtual host has been deleted since it was listed. On a terminal, a suggestion wraps the error.
      if (error instanceof VhostNotFound || (error as Error).cause instanceof VhostNotFound) return
      const text = formatOmissionWarning(part, (error as Error).message, vhost)
      if (error instanceof MissingFromApi && !(error instanceof StatisticsDisabled)) return io.warn(text)
      this.#failedCount++
      io.alert(text)
    }
  }
}

/** A part of rabbitmqctl's report: a command, and the columns to list. */
interface ReportPart {
  id: string
  columns?: string[]
  /** Whether the command's output does not depend on the virtual host, as with `list_global_parameters`. */
  isGlobal?: boolean
  /** The rows by virtual host, if they were fetched in advance for the whole cluster. */
  itemsByVhost?: ReadonlyMap<string | undefined, object[]>
}

/** @param reason a sentence */
const formatOmissionWarning = ({id}: ReportPart, reason: string, vhost?: string) =>
  `Warning: the report omits ${id}${vhost === undefined ? '' : ` of vhost ${vhost}`}: ${reason}`

const nodeToolParts: ReportPart[] = [{id: 'command_line_arguments'}, {id: 'os_env'}]

const listNodeParts = (version: string): ReportPart[] => [
  {id: 'status'},
  {id: 'cluster_status'},
  {id: 'environment'},
  {id: 'list_connections', columns: listConnectionColumns(version)},
  {id: 'list_channels', columns: listChannelColumns(version)},
]

const listVhostParts = (version: string): ReportPart[] => [
  {id: 'list_queues', columns: listQueueColumns(version)},
  {id: 'list_exchanges', columns: splitNames('name type durable auto_delete internal arguments policy')},
  {
    id: 'list_bindings',
    columns: splitNames('source_name source_kind destination_name destination_kind routing_key arguments'),
  },
  {id: 'list_permissions'},
  {id: 'list_policies'},
  {id: 'list_global_parameters', isGlobal: true},
  {id: 'list_parameters'},
]

const listQueueColumns = (version: string) =>
  splitNames(
    'name durable auto_delete arguments policy',
    supports(version, 'cliPolicyColumns') ? 'operator_policy effective_policy_definition' : '',
    'pid owner_pid exclusive exclusive_consumer_pid exclusive_consumer_tag messages_ready messages_unacknowledged',
    'messages messages_ready_ram messages_unacknowledged_ram messages_ram messages_persistent message_bytes',
    'message_bytes_ready message_bytes_unacknowledged message_bytes_ram message_bytes_persistent',
    'head_message_timestamp disk_reads disk_writes consumers consumer_utilisation consumer_capacity memory',
    supports(version, 'mirroring') ? 'slave_pids synchronised_slave_pids' : '',
    'state type leader members online',
  )

const listConnectionColumns = (version: string) =>
  splitNames(
    'pid name port host peer_port peer_host ssl ssl_protocol ssl_key_exchange ssl_cipher ssl_hash peer_cert_subject',
    'peer_cert_issuer',
    supports(version, 'cliConnectionIdentity') ? 'peer_cert_serial_number' : '',
    'peer_cert_validity state channels protocol auth_mechanism user vhost',
    supports(version, 'cliConnectionIdentity') ? 'container_id' : '',
    'timeout frame_max channel_max client_properties recv_oct recv_cnt send_oct send_cnt send_pend connected_at',
  )

const listChannelColumns = (version: string) =>
  splitNames(
    'pid connection name number user vhost transactional confirm consumer_count messages_unacknowledged',
    'messages_uncommitted acks_uncommitted messages_unconfirmed prefetch_count',
    supports(version, 'globalPrefetchReport') ? 'global_prefetch_count' : '',
  )
