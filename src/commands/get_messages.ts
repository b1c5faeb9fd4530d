import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.js'
import {timeout, vhost} from '../cli/parser/flags.js'
import {MessageOutput} from '../cli/views/message_output.js'
import {formatMessageSummary} from '../cli/views/message_summary.js'
import {truncatePayload, warnOfRequeues} from '../cli/views/messages.js'
import {countCutOff} from '../client/api/messages/fetch_limits.js'
import type {ReceivedMessage} from '../client/api/messages/index.js'
import {createNullHeaderWarner} from '../client/api/messages/losses.js'
import * as queues from '../client/api/queues/index.js'
import {assertSupported} from '../client/api/versions.js'
import {QueueNotFound} from '../client/broker_errors.js'
import type {HttpClient} from '../client/http/client.js'
import {runCheck} from '../client/http/revalidation.js'
import {ToolError, UsageError} from '../lib/errors.js'
import {formatCount, formatQuantity} from '../lib/numbers.js'
import {pluralize} from '../lib/text.js'
import {backUpMessages} from '../operations/messages/backup/backup.js'
import {BackupFile} from '../operations/messages/backup/backup_file.js'
import {createLossError} from '../operations/messages/backup/exceeded_messages.js'
import {lookAtMessages} from '../operations/messages/backup/look.js'
import {assertHarmless, type Cap, createRefusal, findCap} from '../operations/messages/backup/read_checks.js'
import {
  assertExactCopy,
  assertNoneCutOff,
  assertNoneDelayed,
  assertSingle,
} from '../operations/messages/backup/result_checks.js'
import {describeDeadLettering} from '../operations/messages/move/delivery_limit.js'
import {Origins} from '../operations/messages/move/origins.js'
import {distinctiveBytes} from '../operations/messages/move/sample.js'
import {findPeekDelay, type Peek, type PeekPlan, planPeek, withPeeks} from '../operations/messages/peek.js'
import {loadVhost} from '../operations/state/load.js'
import {assertDeadLettersArrive} from '../operations/state/risks.js'
import {assertUnbuffered} from '../output/delivery.js'

type Mode = 'look' | 'summary' | 'remove' | 'reject'

/** How many messages to fetch, and how to requeue them without exceeding the queue's delivery limit. */
interface Reading {
  queue: queues.Queue
  plan: PeekPlan
  peek: Peek
  count: number
  /** Set if `count` is below --count. */
  cap: Cap | undefined
}

const countOrAll = Flags.custom<number>({
  async parse(text) {
    if (text === 'all') return Number.POSITIVE_INFINITY
    if (!/^\d+$/.test(text) || Number(text) < 1) throw new Error("expected a positive integer or 'all'")
    return Number(text)
  },
})

export default class GetMessages extends ApiCommand<typeof GetMessages> {
  static override isExtension = true
  static override summary = 'Inspect messages in a queue, or back them up'
  static override description =
    "Fetch messages from a queue and requeue them, unless --remove or --reject is set. In a quorum queue, that counts towards the delivery limit. For details, see 'rmqctl help reference/messages'"
  static override usage =
    'get_messages <queue> [--count <count>] [--remove | --reject] [--raw | --output-file <file> | --summary]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --vhost orders --count 5 invoices.failed',
    '<%= config.bin %> <%= command.id %> --vhost orders --summary invoices.failed',
    '<%= config.bin %> <%= command.id %> --remove --count all --output-file backup.jsonl invoices',
  ]
  static override section = 'Messages'
  static override guides = ['consumers']
  static override access =
    'the management tag and permission to read the queue; for some quorum queues, also to publish'
  static override exits = {
    differs:
      'Refused, because the queue would be reordered or blocked, could lose messages or yield others than the first, a file without --count would omit some, or a backup meets consumers or AMQP 1.0 clients',
    partial:
      'A message has left the queue at its delivery limit, the head of the queue has changed during a removal, the broker has cut its reply short, delayed messages remain, or the file cannot restore a message exactly',
  }
  static override verifyWith = 'list_queues'
  static override args = {queue: Args.string({required: true, description: 'Name of the queue to read'})}
  static override flags = {
    ...vhost,
    count: countOrAll({
      default: 1,
      helpValue: '<count>',
      summary: "Maximum number of messages, or 'all' that are ready (default: 1; with --summary, as many as is safe)",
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
    raw: Flags.boolean({summary: 'Print only the payloads, byte for byte. If --count is above 1, a newline ends each'}),
    summary: Flags.boolean({
      exclusive: ['remove', 'reject', 'raw', 'output-file', 'truncate'],
      summary: 'Count the messages by origin, reason and original routing key, instead of printing them',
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

  protected override validate() {
    const {remove, reject, formatter} = this.flags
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
    if (file) return `${describeShare(file.count, this.flags.count)} written`
    return count > 0 ? `${describeShare(count, this.flags.count)} printed` : ''
  }

  /** Does nothing, because `backUpMessages` reports what an interrupted command has removed. */
  protected override reportInterruption() {}

  protected override async work() {
    const path = this.flags['output-file']
    const output = new MessageOutput(this.io, this.printer, this.flags)
    this.#output = output
    if (path === undefined || this.isDryRun) return this.#getMessages(output)
    const file = new BackupFile(path)
    output.file = file
    try {
      await this.#getMessages(output)
    } catch (error) {
      file.abort()
      throw error
    }
    file.close()
    if (!this.printer.isQuiet) this.#reportFile(file)
  }

  #reportFile({path, count, remainingCount = 0}: BackupFile): void {
    const omitted = count >= this.flags.count ? remainingCount : 0
    const share = `${formatCount(count)} of ${formatQuantity(count + omitted, 'message')}`
    const written = omitted > 0 && this.#hasCount ? share : pluralize(count, 'message')
    if (!this.invocation.options.has('formatter')) this.io.log(`Wrote ${written} to ${path}.`)
    if (omitted > 0 && !this.#hasCount)
      this.warn(`the file omits ${pluralize(omitted, 'more message')} in the queue, because --count is 1.`)
  }

  get #hasCount(): boolean {
    return this.invocation.options.has('count')
  }

  async #getMessages(output: MessageOutput): Promise<void> {
    const mode = (['summary', 'remove', 'reject'] as const).find((flag) => this.flags[flag]) ?? 'look'
    if (mode === 'reject') await assertSupported(this.client, ['messageRejection'])
    const queue = await this.#getQueue()
    const needsRoute = mode === 'reject' && !this.flags['allow-data-loss']
    const guard = needsRoute && (await runCheck(this.client, () => assertDeadLettersArrive(this.client, queue)))
    const client = guard ? this.client.withGuard(guard) : this.client
    const planned = await this.#plan(queue, mode, output)
    await withPeeks(this.client, this.context, planned.plan, (peek) => {
      const reading = {...planned, queue, peek}
      if (mode === 'summary') return this.#summarize(reading)
      return mode === 'look' ? this.#look(reading, output) : this.#remove(client, mode, reading, output)
    })
    const fetchedCount = output.file?.count ?? output.count
    if (queue.type !== 'quorum' || fetchedCount >= this.flags.count || mode === 'summary') return
    // A look that delays messages itself has fetched them.
    if (mode === 'look' && findPeekDelay(planned.plan, planned.count)) return
    const isExact = isForRestore(mode, output) || (mode !== 'look' && planned.plan.hasRetryDelay === true)
    await assertNoneDelayed(this.client, queue, fetchedCount, isExact)
  }

  async #plan(queue: queues.Queue, mode: Mode, output: MessageOutput): Promise<Omit<Reading, 'queue' | 'peek'>> {
    const isLossAllowed = this.flags['allow-data-loss']
    const isLook = mode === 'look' || mode === 'summary'
    const firstCount = !isLook && output.isChunked ? 1 : this.flags.count
    const plan = await planPeek(this.client, queue, isLook || isLossAllowed ? 0 : firstCount, true)
    const kind = isLook ? 'look' : isForRestore(mode, output) ? 'backup' : 'removal'
    const safeCount = mode === 'summary' && !this.#hasCount ? findCap({queue, plan, kind}).count : undefined
    const peekCount = safeCount ?? firstCount
    const cap = isLossAllowed ? undefined : await assertHarmless(this.client, {queue, plan, peekCount, kind})
    if (plan.deadLetterQueues.length > 0) this.warn(`${describeDeadLettering(queue.name, plan.deadLetterQueues)}.`)
    return {plan, cap, count: safeCount ?? cap?.count ?? this.flags.count}
  }

  async #getQueue() {
    const {vhost} = this.flags
    const name = this.args.queue
    await queues.assertNodeRunning(this.client, vhost, name)
    const found = await queues.get(this.client, vhost, name, ['type', 'arguments']).catch(async (error) => {
      throw error instanceof QueueNotFound ? await queues.notFoundErrorWithHint(this.client, vhost, name) : error
    })
    const queue = {...found, vhost, name}
    if (queue.type === 'stream')
      throw new ToolError(`'${name}' is a stream, which the management API cannot read: use a client.`, 'unavailable')
    return queue
  }

  async #summarize(reading: Reading): Promise<void> {
    const {vhost, name} = reading.queue
    const origins = new Origins(await loadVhost(this.client, vhost, {queues: 'all', exchanges: 'all'}), name)
    await this.#inspect(reading, distinctiveBytes, (received) =>
      this.printer.printResult(formatMessageSummary(name, received, origins)),
    )
  }

  async #look(reading: Reading, output: MessageOutput): Promise<void> {
    const {queue, plan} = reading
    const {truncate, 'allow-data-loss': isLossAllowed} = this.flags
    const received = await this.#inspect(reading, truncate, (messages) => {
      if (output.file && !this.#hasCount) assertSingle(queue.name, messages, findCap({queue, plan, kind: 'look'}).count)
      const shown = truncate === undefined ? messages : messages.map((each) => truncatePayload(each, truncate))
      return output.print(queue.name, shown)
    })
    if (output.file && !isLossAllowed) await assertExactCopy(this.client, queue.vhost, output.file.path, received)
  }

  /** Fetches messages that stay in the queue, and passes them to `show`. */
  async #inspect(reading: Reading, truncate: number | undefined, show: (received: ReceivedMessage[]) => Promise<void>) {
    const {queue, plan, cap, count} = reading
    const {summary, 'allow-data-loss': isLossAllowed} = this.flags
    const options = {...reading, truncate, isLossAllowed, isSummary: summary}
    const {received, counted, lostCount} = await lookAtMessages(this.client, this.context, options)
    warnOfRequeues(this.io, queue.name, plan, counted)
    // The length of the queue was stale.
    if (cap && received.length >= count && received.at(-1)?.message_count && lostCount === 0)
      throw createRefusal(cap.reason, 'nothing was shown or saved')
    await show(received)
    if (lostCount > 0 && !isLossAllowed) throw createLossError(queue.name, lostCount)
    // Without --count, a summary is content with any number.
    assertNoneCutOff(queue.name, received.length, await countCutOff(this.client, received, this.flags.count))
    return received
  }

  async #remove(client: HttpClient, ackMode: 'remove' | 'reject', {cap, ...reading}: Reading, output: MessageOutput) {
    const {name} = reading.queue
    const {file, format, isChunked} = output
    const isLossAllowed = this.flags['allow-data-loss']
    const warnOfNulls = createNullHeaderWarner((warning) => this.warn(warning))
    const print = (received: ReceivedMessage[]) => {
      if (format !== 'raw') warnOfNulls(received)
      return output.print(name, received)
    }
    const isBackup = isForRestore(ackMode, output) && !isLossAllowed
    const options = {...reading, ackMode, isChunked, isBackup, isLossAllowed, file, print}
    const {removed, remainingCount, cutOffCount} = await backUpMessages(client, this.context, options)
    if (file) file.remainingCount = remainingCount
    if (output.count === 0 && (this.printer.isObjectFormat || format === 'text')) await print([])
    assertNoneCutOff(name, removed, cutOffCount)
    if (cap && remainingCount)
      throw new ToolError(
        `${pluralize(remainingCount, 'more message was', 'more messages were')} not fetched: ${cap.reason}`,
        'partial',
      )
  }
}

const isForRestore = (mode: Mode, {flags, format}: MessageOutput): boolean =>
  flags['output-file'] !== undefined || (mode === 'remove' && format.startsWith('json'))

const describeShare = (count: number, wanted: number): string =>
  Number.isFinite(wanted) ? `${count} of ${pluralize(wanted, 'message')}` : pluralize(count, 'message')
