import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.ts'
import {offsetFlag} from '../cli/flags/stream_offset.ts'
import {repeatable, timeout, vhost} from '../cli/parser/flags.ts'
import {lookAtQueue, removeFromQueue} from '../cli/reads/queue.ts'
import type {Read} from '../cli/reads/results.ts'
import {readStream} from '../cli/reads/stream.ts'
import {MessageOutput} from '../cli/views/message_output.ts'
import {MessageQuery} from '../cli/views/message_query.ts'
import * as queues from '../client/api/queues/index.ts'
import {assertSupported} from '../client/api/versions.ts'
import {QueueNotFound} from '../client/broker_errors.ts'
import {ToolError, UsageError} from '../lib/errors.ts'
import {formatCount, formatQuantity} from '../lib/numbers.ts'
import {pluralize} from '../lib/text.ts'
import {BackupFile} from '../operations/messages/backup/backup_file.ts'
import {assertUnbuffered} from '../output/delivery.ts'

const countOrAll = Flags.custom<number>({
  async parse(text) {
    if (text === 'all') return Number.POSITIVE_INFINITY
    if (!/^\d+$/.test(text) || Number(text) < 1) throw new Error("expected a positive integer or 'all'")
    return Number(text)
  },
})

export default class GetMessages extends ApiCommand<typeof GetMessages> {
  static override isExtension = true
  static override summary = 'Inspect or search the messages of a queue or a stream, or back them up'
  static override description =
    "Fetch messages from a queue and requeue them, unless --remove or --reject is set. In a quorum queue, that counts towards the delivery limit. A stream needs a temporary shovel; for all limits, see 'rmqctl help reading'"
  static override usage =
    'get_messages <queue> [--count <count>] [--where <condition> | --remove | --reject] [--raw | --output-file <file> | --summary]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --vhost orders --count 5 invoices.failed',
    '<%= config.bin %> <%= command.id %> --vhost orders --summary invoices.failed',
    "<%= config.bin %> <%= command.id %> --where 'payload~4711' --where 'died_at<2h' invoices.failed",
    '<%= config.bin %> <%= command.id %> --offset 15m --summary --by routing_key audit-stream',
    '<%= config.bin %> <%= command.id %> --remove --count all --output-file backup.jsonl invoices',
  ]
  static override section = 'Messages'
  static override guides = ['consumers']
  static override access =
    'the management tag and permission to read the queue; for some quorum queues, also to publish; for a stream, what move_messages needs'
  static override exits = {
    differs:
      'Refused, because the queue would be reordered or blocked, could lose messages or yield others than the first, a file without --count would omit some, or a backup meets consumers or AMQP 1.0 clients',
    partial:
      'A message has left the queue at its delivery limit, the head of the queue has changed during a removal, the broker has cut its reply short, delayed messages remain, a search without a match has not covered all messages, or the file cannot restore a message exactly',
  }
  static override verifyWith = 'list_queues'
  static override args = {queue: Args.string({required: true, description: 'Name of the queue to read'})}
  static override flags = {
    ...vhost,
    count: countOrAll({
      helpValue: '<count>',
      summary:
        "Maximum number of messages, or 'all' that are ready (default: 1, or the newest 10 of a stream; with --where or --summary, as many as is safe to inspect)",
    }),
    where: repeatable({
      exclusive: ['remove', 'reject'],
      helpValue: '<condition>',
      summary:
        "Select by payload, routing_key, exchange, a property, headers.NAME, origin, reason or died_at, as in 'died_at>2h' (older); can be repeated",
    }),
    offset: offsetFlag({
      summary:
        "Read a stream to its end from 'first', an offset, a time, or an age such as 2h (default: its newest messages)",
    }),
    remove: Flags.boolean({exclusive: ['reject'], summary: 'Remove the messages from the queue after printing them'}),
    reject: Flags.boolean({
      summary: 'Reject the messages: they are dead-lettered if the queue has a dead-letter exchange, otherwise dropped',
    }),
    'allow-data-loss': Flags.boolean({
      summary:
        'Go ahead even if that reorders or blocks the queue, drops or delays messages, removes them before they are saved, or saves some that cannot be restored exactly',
    }),
    'output-file': Flags.string({
      exclusive: ['raw', 'truncate'],
      helpValue: '<file>',
      summary: 'Write the messages to a new file for publish_message --from, instead of printing them',
    }),
    raw: Flags.boolean({
      summary: 'Print only the payloads, byte for byte. Unless only one is wanted, a newline ends each',
    }),
    summary: Flags.boolean({
      exclusive: ['remove', 'reject', 'raw', 'output-file', 'truncate'],
      summary: 'Count the messages by origin, reason and original routing key, instead of printing them',
    }),
    by: repeatable({
      dependsOn: ['summary'],
      helpValue: '<field>',
      summary: 'With --summary: group by a field of --where instead, such as headers.task; can be repeated',
    }),
    truncate: Flags.integer({
      // Truncation would discard part of each removed message.
      exclusive: ['remove', 'reject'],
      min: 0,
      helpValue: '<bytes>',
      summary: 'Show only the first bytes of each payload',
    }),
    ...timeout,
  }
  static override defaultFormatter = 'table' as const
  static override effect = 'write' as const

  #output: MessageOutput | undefined
  #query!: MessageQuery

  protected override validate() {
    const {remove, reject, formatter} = this.flags
    this.#query = new MessageQuery(this.flags)
    if (remove || reject) assertUnbuffered(this.io)
    if (this.flags.summary) this.printer.defaultFormatter = 'string'
    if (this.flags.raw && formatter !== undefined && !this.invocation.isNestedInJson)
      throw new UsageError('--raw prints only the payloads: omit it, or --formatter and --json')
    const path = this.flags['output-file']
    if (path === '' || path === '-') throw new UsageError('--output-file requires a file name')
    if (path && formatter !== undefined && this.printer.formatterName !== 'json_stream')
      throw new UsageError('--output-file writes whole messages as JSON: omit --formatter')
    if (path) BackupFile.assertCreatable(path)
  }

  protected override progress() {
    const {file, count = 0} = this.#output ?? {}
    const wanted = this.#query.isSearch ? undefined : this.flags.count
    if (file) return `${describeShare(file.count, wanted)} written`
    return count > 0 ? `${describeShare(count, wanted)} printed` : ''
  }

  /** Does nothing, because `backUpMessages` reports what an interrupted command has removed. */
  protected override reportInterruption() {}

  protected override async work() {
    const {client, context, flags} = this
    const {count, truncate, 'output-file': path, 'allow-data-loss': isLossAllowed} = flags
    const mode = (['summary', 'remove', 'reject'] as const).find((flag) => flags[flag]) ?? 'look'
    if (mode === 'reject') await assertSupported(client, ['messageRejection'])
    const queue = await this.#getQueue()
    const query = this.#query
    const isSingle = count === undefined ? !query.isSearch && queue.type !== 'stream' : count === 1
    const output = new MessageOutput(this.io, this.printer, {...flags, isSingle})
    this.#output = output
    const read: Read = {client, context, queue, mode, count, query, truncate, isLossAllowed, output}
    if (path === undefined || this.isDryRun) return this.#read(read)
    const file = new BackupFile(path)
    output.file = file
    try {
      await this.#read(read)
    } catch (error) {
      file.abort()
      throw error
    }
    file.close()
    if (!this.printer.isQuiet) this.#reportFile(file)
  }

  #read(read: Read): Promise<void> {
    if (read.queue.type === 'stream') return readStream(read, this.flags.offset)
    return read.mode === 'remove' || read.mode === 'reject' ? removeFromQueue(read, read.mode) : lookAtQueue(read)
  }

  #reportFile({path, count, remainingCount = 0}: BackupFile): void {
    const wanted = this.flags.count
    const omitted = count >= (wanted ?? 1) ? remainingCount : 0
    const share = `${formatCount(count)} of ${formatQuantity(count + omitted, 'message')}`
    const written = omitted > 0 && wanted ? share : pluralize(count, 'message')
    if (!this.invocation.options.has('formatter')) this.io.log(`Wrote ${written} to ${path}.`)
    if (omitted > 0 && !wanted)
      this.warn(`the file omits ${pluralize(omitted, 'more message')} in the queue, because --count is 1.`)
  }

  async #getQueue() {
    const {vhost, offset} = this.flags
    const name = this.args.queue
    await queues.assertNodeRunning(this.client, vhost, name)
    const found = await queues.get(this.client, vhost, name, ['type', 'arguments']).catch(async (error) => {
      throw error instanceof QueueNotFound ? await queues.notFoundErrorWithHint(this.client, vhost, name) : error
    })
    if (offset !== undefined && found.type !== 'stream')
      throw new ToolError(`'${name}' is not a stream, so it has no offsets: omit --offset.`, 'dataError')
    return {...found, vhost, name}
  }
}

const describeShare = (count: number, wanted = Number.POSITIVE_INFINITY): string =>
  Number.isFinite(wanted) ? `${count} of ${pluralize(wanted, 'message')}` : pluralize(count, 'message')
