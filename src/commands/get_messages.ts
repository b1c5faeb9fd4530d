import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.js'
import {timeout, vhost} from '../cli/parser/flags.js'
import {formatMessageSummary} from '../cli/views/message_summary.js'
import {concatPayloads, formatMessage, toMessageRow, truncatePayload, warnOfRequeues} from '../cli/views/messages.js'
import {countCutOff} from '../client/api/messages/fetch_limits.js'
import type * as messages from '../client/api/messages/index.js'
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
import {assertExactCopy, assertNoneCutOff, assertNoneDelayed} from '../operations/messages/backup/result_checks.js'
import {describeDeadLettering} from '../operations/messages/move/delivery_limit.js'
import {Origins} from '../operations/messages/move/origins.js'
import {distinctiveBytes} from '../operations/messages/move/sample.js'
import {findPeekDelay, type Peek, type PeekPlan, planPeek, withPeeks} from '../operations/messages/peek.js'
import {loadVhost} from '../operations/state/load.js'
import {assertDeadLettersArrive} from '../operations/state/risks.js'
import {fromJson} from '../output/columns.js'
import {assertUnbuffered} from '../output/delivery.js'

/** How many messages to fetch, and how to requeue them without exceeding the queue's delivery limit. */
interface Reading {
  queue: queues.Queue
  plan: PeekPlan
  peek: Peek
  count: number
  /** Set if `count` is below --count. */
  cap: Cap | undefined
}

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
    '<%= config.bin %> <%= command.id %> --remove --count 1000 --output-file backup.jsonl invoices',
  ]
  static override section = 'Messages'
  static override guides = ['consumers']
  static override access =
    'the management tag and permission to read the queue; for some quorum queues, also to publish'
  static override exits = {
    differs:
      'Refused, because the queue would be reordered or blocked, could lose messages, or has consumers or AMQP 1.0 clients during a backup',
    partial:
      'A message has left the queue at its delivery limit, the head of the queue has changed during a removal, the broker has cut its reply short, delayed messages remain, or the file cannot restore a message exactly',
  }
  static override verifyWith = 'list_queues'
  static override args = {queue: Args.string({required: true, description: 'Name of the queue to read'})}
  static override flags = {
    ...vhost,
    count: Flags.integer({
      min: 1,
      default: 1,
      helpValue: '<count>',
      summary: 'Maximum number of messages (default: 1; with --summary, as many as is safe)',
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

  readonly #warnOfNulls = createNullHeaderWarner((warning) => this.warn(warning))
  #printedCount = 0
  #file: BackupFile | undefined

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
    if (this.#file) return `${this.#file.count} of ${pluralize(this.flags.count, 'message')} written`
    return this.#printedCount > 0 ? `${this.#printedCount} of ${pluralize(this.flags.count, 'message')} printed` : ''
  }

  protected override async work() {
    const path = this.flags['output-file']
    if (path === undefined || this.isDryRun) return this.#getMessages()
    this.#file = new BackupFile(path)
    try {
      await this.#getMessages()
    } catch (error) {
      this.#file.abort()
      throw error
    }
    this.#file.close()
    if (this.printer.isQuiet) return
    const {count, remainingCount = 0} = this.#file
    const omitted = count >= this.flags.count ? remainingCount : 0
    const share = `${formatCount(count)} of ${formatQuantity(count + omitted, 'message')}`
    const written = omitted > 0 && this.#hasCount ? share : pluralize(count, 'message')
    if (!this.invocation.options.has('formatter')) this.io.log(`Wrote ${written} to ${path}.`)
    if (omitted > 0 && !this.#hasCount)
      this.warn(`the file omits ${pluralize(omitted, 'more message')} in the queue, because --count is 1.`)
  }

  async #getMessages(): Promise<void> {
    const {reject, 'allow-data-loss': isLossAllowed} = this.flags
    if (reject) await assertSupported(this.client, ['messageRejection'])
    const queue = await this.#getQueue()
    const needsRoute = reject && !isLossAllowed
    const guard = needsRoute && (await runCheck(this.client, () => assertDeadLettersArrive(this.client, queue)))
    const client = guard ? this.client.withGuard(guard) : this.client
    const {plan, cap, count} = await this.#plan(queue)
    const ackMode = this.#ackMode
    const fetchedCount = await withPeeks(this.client, this.context, plan, (peek) => {
      const reading = {queue, plan, peek, count, cap}
      return ackMode === 'keep' ? this.#inspect(reading) : this.#drain(client, ackMode, reading)
    })
    if (queue.type !== 'quorum' || fetchedCount >= this.flags.count || this.flags.summary) return
    // A look that delays messages itself has fetched them.
    if (ackMode === 'keep' && findPeekDelay(plan, count)) return
    const isExact = this.#isBackup || (ackMode !== 'keep' && plan.hasRetryDelay === true)
    await assertNoneDelayed(this.client, queue, fetchedCount, isExact)
  }

  async #plan(queue: queues.Queue): Promise<Pick<Reading, 'plan' | 'cap' | 'count'>> {
    const {summary, 'allow-data-loss': isLossAllowed} = this.flags
    const isLook = this.#ackMode === 'keep'
    const firstCount = !isLook && this.#isChunked ? 1 : this.flags.count
    const plan = await planPeek(this.client, queue, isLook || isLossAllowed ? 0 : firstCount, true)
    const kind = isLook ? 'look' : this.#isBackup ? 'backup' : 'removal'
    const safeCount = summary && !this.#hasCount ? findCap({queue, plan, kind}).count : undefined
    const peekCount = safeCount ?? firstCount
    const cap = isLossAllowed ? undefined : await assertHarmless(this.client, {queue, plan, peekCount, kind})
    if (plan.deadLetterQueues.length > 0) this.warn(`${describeDeadLettering(queue.name, plan.deadLetterQueues)}.`)
    return {plan, cap, count: safeCount ?? cap?.count ?? this.flags.count}
  }

  get #hasCount(): boolean {
    return this.invocation.options.has('count')
  }

  get #ackMode() {
    if (this.flags.remove) return 'remove'
    return this.flags.reject ? 'reject' : 'keep'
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

  /** Prints messages that stay in the queue, and returns their number. */
  async #inspect(reading: Reading): Promise<number> {
    const {queue, plan, cap, count} = reading
    const {summary, 'allow-data-loss': isLossAllowed} = this.flags
    const truncate = summary ? distinctiveBytes : this.flags.truncate
    const state = summary && (await loadVhost(this.client, queue.vhost, {queues: 'all', exchanges: 'all'}))
    const look = await lookAtMessages(this.client, this.context, {...reading, truncate, isLossAllowed})
    const {received, lostCount} = look
    warnOfRequeues(this.io, queue.name, plan, look.counted)
    // The length of the queue was stale.
    if (cap && received.length >= count && received.at(-1)?.message_count && lostCount === 0)
      throw createRefusal(cap.reason, 'nothing was shown or saved')
    if (state)
      await this.printer.printResult(formatMessageSummary(queue.name, received, new Origins(state, queue.name)))
    else
      await this.#printMessages(
        received.map((each) => (truncate === undefined ? each : truncatePayload(each, truncate))),
      )
    if (lostCount > 0 && !isLossAllowed) throw createLossError(queue.name, lostCount)
    // Without --count, a summary is content with any number.
    assertNoneCutOff(queue.name, received.length, await countCutOff(this.client, received, this.flags.count))
    if (this.#file && !isLossAllowed) await assertExactCopy(this.client, queue.vhost, this.#file.path, received)
    return received.length
  }

  /** Does nothing, because `backUpMessages` reports what an interrupted command has removed. */
  protected override reportInterruption() {}

  async #printMessages(received: readonly messages.ReceivedMessage[]): Promise<void> {
    const {raw, remove, reject} = this.flags
    if (!raw && (remove || reject)) this.#warnOfNulls(received)
    if (this.#file) return this.#file.append(received)
    const separator = this.#printedCount === 0 ? '' : '\n'
    // The `read` of a shell discards a last line that has no newline.
    if (raw) this.io.printBytes(concatPayloads(received, this.flags.count > 1 ? '\n' : ''))
    else if (this.#isText && received.length === 0) this.io.print(`No messages are ready in '${this.args.queue}'.\n`)
    else if (this.#isText) this.io.print(separator + received.map(formatMessage).join('\n'))
    else if (this.printer.isObjectFormat) await this.printer.printValue(fromJson(received))
    else await this.printer.printRows(received.map(toMessageRow))
    this.#printedCount += received.length
    // Column names are printed once.
    this.flags = {...this.flags, 'table-headers': false}
  }

  get #isText() {
    return this.flags.formatter === undefined && this.io.stdout.isTTY
  }

  get #format() {
    if (this.flags['output-file'] !== undefined) return 'json_stream'
    return this.flags.raw || this.#isText ? 'text' : this.printer.formatterName
  }

  /** Whether the output format lets messages be printed batch by batch, unlike a single JSON document. */
  get #isChunked() {
    return ['text', 'table', 'json_stream'].includes(this.#format)
  }

  /** Whether the output of a removal is meant for a restore. */
  get #isBackup() {
    const {remove, 'output-file': path} = this.flags
    return path !== undefined || (remove && this.#format.startsWith('json'))
  }

  /** Removes or rejects messages, and returns their number. */
  async #drain(client: HttpClient, ackMode: 'remove' | 'reject', {cap, ...reading}: Reading): Promise<number> {
    const isLossAllowed = this.flags['allow-data-loss']
    const {removed, remainingCount, cutOffCount} = await backUpMessages(client, this.context, {
      ...reading,
      ackMode,
      isChunked: this.#isChunked,
      isBackup: this.#isBackup && !isLossAllowed,
      isLossAllowed,
      file: this.#file,
      print: (received) => this.#printMessages(received),
    })
    if (this.#file) this.#file.remainingCount = remainingCount
    if (this.#printedCount === 0 && (this.printer.isObjectFormat || this.#isText)) await this.#printMessages([])
    assertNoneCutOff(reading.queue.name, removed, cutOffCount)
    if (cap && remainingCount)
      throw new ToolError(
        `${pluralize(remainingCount, 'more message was', 'more messages were')} not fetched: ${cap.reason}`,
        'partial',
      )
    return removed
  }
}
