import * as Flags from '@oclif/core/flags'
import {columnArgs, ListCommand} from '../cli/base/list.ts'
import {listQueueItems} from '../cli/lists/queue_items.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import {classicColumns, queueColumns} from '../cli/views/queues.ts'
import {awaitConsumers} from '../client/api/new_consumers.ts'
import * as queues from '../client/api/queues/index.ts'
import {nodeSupports} from '../client/api/versions.ts'
import {groupBy} from '../lib/collections.ts'
import {type Row, TermMap} from '../lib/erlang/term.ts'
import {describeUnknownCounts, isAvailable, mqttQos0Type} from '../model/queue_counts.ts'

export default class ListQueues extends ListCommand<typeof ListQueues, queues.Queue> {
  static override summary = 'List queues and their properties'
  static override aliases = ['diagnostics:list_queues']
  static override usage =
    'list_queues [--vhost <vhost>] [--online] [--offline] [--local] [--no-table-headers] [<column>, ...]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --vhost orders name messages consumers',
    "<%= config.bin %> <%= command.id %> --where consumers=0 --where 'messages>0'",
    '<%= config.bin %> <%= command.id %> --sort messages --reverse --limit 10',
    '<%= config.bin %> <%= command.id %> name arguments --json',
  ]
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['queues']
  static override limitation =
    'a pid has only its node; values from the statistics lag; columns such as memory wait until a new queue has statistics'
  static override access = 'the management tag and access to the virtual host'
  static override args = columnArgs
  static override flags = {
    ...vhost,
    online: Flags.boolean({summary: 'List only queues on reachable nodes'}),
    offline: Flags.boolean({summary: 'List only queues on unreachable nodes'}),
    local: Flags.boolean({summary: 'List only queues whose leader is on the node'}),
    ...timeout,
  }
  static override defaultTimeout = 60
  static override printsRowByRow = true
  static override growsWithTopology = true
  static override columns = queueColumns
  static override defaultColumns = ['name', 'messages']

  #printsEmptyPolicyAsList = false

  protected get listing() {
    return {subject: 'queues', vhost: this.flags.vhost}
  }

  protected override banner() {
    // The timeout line of rabbitmqctl is omitted on a terminal.
    if (this.io.stdout.isInteractive) return super.banner()
    return `Timeout: ${this.flags.timeout?.toFixed(1)} seconds ...\n${super.banner()}`
  }

  protected override async chooseColumns(requested?: string[]) {
    if (requested?.includes('effective_policy_definition') && !this.printer.isObjectFormat)
      this.#printsEmptyPolicyAsList = await nodeSupports(this.client, 'cliEmptyPolicyList')
    return super.chooseColumns(requested)
  }

  protected override async awaitNewItems(fields: string[], vhost: string | undefined) {
    if (fields.includes('consumers')) await awaitConsumers(this.client, {kind: 'worker', vhost})
  }

  protected override async items(requiredFields: string[], vhost: string | undefined) {
    const items = await listQueueItems(this.client, vhost, requiredFields, (fields, options) =>
      this.#listFiltered(fields, vhost, options),
    )
    this.#warnOfMissingValues(items, requiredFields, vhost)
    return items
  }

  #warnOfMissingValues(items: queues.Queue[], fields: string[], vhost: string | undefined) {
    const {query} = this
    const {sort = ''} = this.flags
    if (sort.startsWith('message_bytes') && query.filter(items.filter(({type}) => type === 'stream')).length > 0)
      this.io.warnOnce(
        `Note: streams report no ${sort}, so they are sorted last. describe_queue shows their segments.`,
        this.io,
      )
    const lacksAge = ({type, messages}: queues.Queue) => (type === 'quorum' || type === 'stream') && messages !== 0
    if (query.testedColumns.includes('head_message_timestamp') && items.some(lacksAge))
      this.io.warnOnce(
        'Note: quorum queues and streams report no head_message_timestamp. get_messages shows their messages.',
        this.io,
      )
    const hasCounts = fields.some((field) => /^(message|consumer|memory)/.test(field))
    // The base class names the queues whose unknown values affect the selection or the order.
    if (!hasCounts || fields.includes('state') || query.dependsOnUnknown) return
    const unavailable = query.filter(items.filter((queue) => !isAvailable(queue)))
    for (const [name, group] of groupBy(unavailable, (queue) => vhost ?? queue.vhost))
      this.warn(String(describeUnknownCounts(group, name)))
  }

  /** rabbitmqctl leaves the counts of an unavailable queue empty. A terminal shows the queue's state instead. */
  protected override row(names: readonly string[], queue: queues.Queue): Row {
    let row = super.row(names, queue)
    // Only an empty definition is a map.
    if (this.#printsEmptyPolicyAsList)
      row = row.map(([name, value]) => [
        name,
        name === 'effective_policy_definition' && value instanceof TermMap ? [] : value,
      ])
    if (!this.isOwnFormat) return queue.type === 'classic' ? row : row.map((cell) => this.#imitateCell(cell, queue))
    if (isAvailable(queue) || this.printer.formatterName !== 'aligned' || names.includes('state')) return row
    return row.map(([name, value]) => [name, /^(messages|message_bytes|consumers)/.test(name) ? queue.state : value])
  }

  /** Empties a cell of a queue that is not classic, if rabbitmqctl does. It has only the total of an MQTT queue. */
  #imitateCell([name, value]: Row[number], {type}: queues.Queue): Row[number] {
    const isOmitted = classicColumns.includes(name) || (type === mqttQos0Type && /^(messages_|consumers)/.test(name))
    if (!isOmitted) return [name, value]
    if (value && this.query.testedColumns.includes(name))
      this.io.warnOnce(`Note: like rabbitmqctl, this format omits the ${name} of ${type} queues: add --json.`, this.io)
    return [name, null]
  }

  async #listFiltered(requiredFields: string[], vhost: string | undefined, options: {countsConsumers: boolean}) {
    const {online, offline, local} = this.flags
    if (local) {
      const node = await this.node.getName()
      const all = await queues.list(this.client, vhost, [...requiredFields, 'node', 'leader'], options)
      return all.filter((queue) => (queue.leader ?? queue.node) === node)
    }
    if (online === offline)
      return queues.list(this.client, vhost, requiredFields, {...options, isForDisplay: !this.query.dependsOnUnknown})
    const all = await queues.list(this.client, vhost, [...requiredFields, 'state'], options)
    return all.filter((queue) => (queue.state === 'down') === !online)
  }
}
