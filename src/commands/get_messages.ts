import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.js'
import {timeout, vhost} from '../cli/parser/flags.js'
import {concatPayloads, formatMessage, reportPeek, toMessageRow, truncatePayload} from '../cli/views/messages.js'
import * as messages from '../client/api/messages/index.js'
import {createNullHeaderWarner} from '../client/api/messages/losses.js'
import * as queues from '../client/api/queues/index.js'
import {assertSupported} from '../client/api/versions.js'
import {QueueNotFound} from '../client/broker_errors.js'
import type {HttpClient} from '../client/http/client.js'
import {runCheck} from '../client/http/revalidation.js'
import {ToolError, UsageError} from '../lib/errors.js'
import {pluralize} from '../lib/text.js'
import {describeRetryDelay} from '../model/retention.js'
import {describeRisk} from '../model/risks/risk.js'
import {backUpMessages} from '../operations/messages/backup/backup.js'
import {BackupFile} from '../operations/messages/backup/backup_file.js'
import {describeDeadLettering} from '../operations/messages/move/delivery_limit.js'
import {
  findPeekDelay,
  type Peek,
  type PeekPlan,
  planPeek,
  selectExceeded,
  withPeeks,
} from '../operations/messages/peek.js'
import {findAmqp10BackupLoss} from '../operations/state/amqp10.js'
import {fetchFreshDepth} from '../operations/state/counts.js'
import {warnOfDelayed} from '../operations/state/delayed_messages.js'
import {assertDeadLettersArrive} from '../operations/state/risks.js'
import {fromJson} from '../output/columns.js'
import {assertUnbuffered} from '../output/delivery.js'

/** How many messages to fetch, and how to requeue them without exceeding the queue's delivery limit. */
interface Reading {
  plan: PeekPlan
  peek: Peek
  count: number
}

export default class GetMessages extends ApiCommand<typeof GetMessages> {
  static override isExtension = true
  static override summary = 'Inspect messages in a queue, or back them up'
  static override description =
    "Fetch messages from a queue and requeue them, unless --remove or --reject is set. In a quorum queue, that can change their order, delay them, and count towards the delivery limit. For details, see 'rmqctl help reference/messages'"
  static override usage = 'get_messages <queue> [--count <count>] [--remove | --reject] [--raw | --output-file <file>]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --vhost orders --count 5 invoices.failed',
    '<%= config.bin %> <%= command.id %> --remove --count 1000 --output-file backup.jsonl invoices',
  ]
  static override section = 'Messages'
  static override guides = ['consumers']
  static override access = 'the management tag and permission to read the queue'
  static override verifyWith = 'list_queues'
  static override args = {queue: Args.string({required: true, description: 'Name of the queue to read'})}
  static override flags = {
    ...vhost,
    count: Flags.integer({
      min: 1,
      default: 1,
      helpValue: '<count>',
      summary: 'Maximum number of messages (default: 1)',
    }),
    remove: Flags.boolean({exclusive: ['reject'], summary: 'Remove the messages from the queue after printing them'}),
    reject: Flags.boolean({
      summary: 'Reject the messages: they are dead-lettered if the queue has a dead-letter exchange, otherwise dropped',
    }),
    'allow-data-loss': Flags.boolean({
      summary:
        'Allow fetching more than 30 messages that a quorum queue may drop at its delivery limit, removing messages that cannot be restored exactly from JSON, removing messages before they are printed if a quorum queue reorders or delays them, or rejecting while the dead-letter queue is down',
    }),
    'output-file': Flags.string({
      exclusive: ['raw', 'truncate'],
      helpValue: '<file>',
      summary: 'Write the messages to a new file for publish_message --from, instead of printing them',
    }),
    raw: Flags.boolean({summary: 'Print only the payloads, byte for byte. If --count is above 1, a newline ends each'}),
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
    const {count, remainingCount} = this.#file
    if (!this.invocation.options.has('formatter')) this.io.log(`Wrote ${pluralize(count, 'message')} to ${path}.`)
    if (remainingCount && count >= this.flags.count)
      this.warn(
        `the file omits ${pluralize(remainingCount, 'more message')} in the queue, because --count is ${this.flags.count}.`,
      )
  }

  async #getMessages(): Promise<void> {
    const {count, reject, 'allow-data-loss': isLossAllowed} = this.flags
    if (reject) await assertSupported(this.client, ['messageRejection'])
    const queue = await this.#getQueue()
    const needsRoute = reject && !isLossAllowed
    const guard = needsRoute && (await runCheck(this.client, () => assertDeadLettersArrive(this.client, queue)))
    const client = guard ? this.client.withGuard(guard) : this.client
    const ackMode = this.#ackMode
    const peekCount = ackMode !== 'keep' && this.#isChunked ? 1 : count
    const requiredCount = isLossAllowed ? 0 : peekCount
    const plan = await planPeek(this.client, queue, requiredCount, ackMode !== 'keep')
    if (plan.hasRetryDelay) await this.#checkRetryDelay(queue, plan)
    const isCapped = requiredCount > plan.maxCount
    // A generous --count is harmless for a short queue. The count may be stale, so the request is capped too.
    if (isCapped && (plan.maxCount === 0 || (await this.#isLongerThan(plan.maxCount))))
      throw new ToolError(`nothing was fetched: ${describeCap(plan)}`, 'differs')
    if (plan.deadLetterQueues.length > 0) this.warn(`${describeDeadLettering(queue.name, plan.deadLetterQueues)}.`)
    const remainingCount = await withPeeks(this.client, this.context, plan, (peek) => {
      const reading = {plan, peek, count: isCapped ? plan.maxCount : count}
      return ackMode === 'keep' ? this.#inspect(queue, reading) : this.#drain(client, ackMode, reading)
    })
    if (isCapped && remainingCount)
      throw new ToolError(
        `${pluralize(remainingCount, 'more message was', 'more messages were')} not fetched: ${describeCap(plan)}`,
        'partial',
      )
  }

  /** @throws ToolError (2) if a peek before a removal would delay the messages, so that others would be removed */
  async #checkRetryDelay(queue: queues.Queue, plan: PeekPlan): Promise<void> {
    const {count, 'allow-data-loss': isLossAllowed} = this.flags
    const isRemoval = this.#ackMode !== 'keep'
    const delay = findPeekDelay(plan, count)
    if (delay && isRemoval && !isLossAllowed)
      throw new ToolError(
        `nothing was fetched: ${describeRetryDelay(queue.name, delay)}, and rmqctl cannot suspend it. To remove messages before they are printed, add --allow-data-loss.`,
        'differs',
      )
    if (delay && !isRemoval) this.warn(`${describeRetryDelay(queue.name, delay)}.`)
    if (!isRemoval && !this.#file) return
    const depth = await fetchFreshDepth(this.client, queue, ({messages_ready: ready}) => ready >= count)
    await warnOfDelayed(this.client, queue, depth, count)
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

  /** Whether the queue has more than `count` ready messages, according to the API's count, which may lag. */
  async #isLongerThan(count: number): Promise<boolean> {
    const queue = await queues.find(this.client, this.flags.vhost, this.args.queue, ['name', 'messages_ready'])
    return Number(queue?.messages_ready) > count
  }

  /** Peeks at messages, and returns the number that were queued behind the last one fetched. */
  async #inspect(queue: queues.Queue, {plan, peek, count}: Reading): Promise<number | undefined> {
    const {truncate} = this.flags
    // The response may be the only copy of a message that is at the delivery limit.
    const request = {count, ackMode: 'keep', truncate: plan.risk ? undefined : truncate} as const
    const received = await peek(() => messages.get(this.client, queue, request))
    const droppedLines = await reportPeek(this.io, queue.name, plan, received)
    if (droppedLines && !this.#file) this.io.errorVerbatim(droppedLines)
    const exceeded = new Set(selectExceeded(plan, received))
    this.#warnOfNulls([...exceeded])
    await this.#printMessages(
      received.map((each) => (truncate === undefined || exceeded.has(each) ? each : truncatePayload(each, truncate))),
    )
    if (droppedLines && !this.flags['allow-data-loss'])
      throw new ToolError(
        `${pluralize(exceeded.size, 'message is', 'messages are')} no longer in '${queue.name}'.`,
        'partial',
      )
    return received.at(-1)?.message_count
  }

  /** Does nothing, because `backUpMessages` reports what an interrupted command has removed. */
  protected override reportInterruption() {}

  async #printMessages(received: readonly messages.ReceivedMessage[]): Promise<void> {
    const {raw, remove, reject} = this.flags
    if (!raw && (remove || reject || this.#file)) this.#warnOfNulls(received)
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
    if (this.#file) return 'json_stream'
    return this.flags.raw || this.#isText ? 'text' : this.printer.formatterName
  }

  /** Whether the output format lets messages be printed batch by batch, unlike a single JSON document. */
  get #isChunked() {
    return ['text', 'table', 'json_stream'].includes(this.#format)
  }

  /** Removes or rejects messages, and returns the number of ready ones that remain, if known. */
  async #drain(client: HttpClient, ackMode: 'remove' | 'reject', reading: Reading): Promise<number | undefined> {
    const {vhost, 'allow-data-loss': isLossAllowed} = this.flags
    const isBackup = ackMode === 'remove' && this.#format.startsWith('json') && !isLossAllowed
    const amqp10Loss = isBackup && (await findAmqp10BackupLoss(this.client, vhost))
    if (amqp10Loss) this.warn(`${amqp10Loss}.`)
    const remainingCount = await backUpMessages(client, this.context, {
      vhost,
      name: this.args.queue,
      ...reading,
      ackMode,
      isChunked: this.#isChunked,
      isBackup,
      isLossAllowed,
      file: this.#file,
      print: (received) => this.#printMessages(received),
    })
    if (this.#file) this.#file.remainingCount = remainingCount
    if (this.#printedCount === 0 && (this.printer.isObjectFormat || this.#isText)) await this.#printMessages([])
    return remainingCount
  }
}

function describeCap({risk, maxCount}: PeekPlan): string {
  const advice = maxCount === 0 ? 'The limit is 0. To fetch them anyway,' : `Use --count ${maxCount} or less, or`
  return `${risk && describeRisk(risk)}. ${advice} add --allow-data-loss.`
}
