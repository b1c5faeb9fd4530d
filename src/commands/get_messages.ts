import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.js'
import {timeout, vhost} from '../cli/parser/flags.js'
import {concatPayloads, countRemainingRequeues, formatMessage, toMessageRow} from '../cli/views/messages.js'
import * as messages from '../client/api/messages/index.js'
import {createNullHeaderWarner} from '../client/api/messages/losses.js'
import * as queues from '../client/api/queues/index.js'
import {assertSupported} from '../client/api/versions.js'
import {QueueNotFound} from '../client/broker_errors.js'
import type {HttpClient} from '../client/http/client.js'
import {runCheck} from '../client/http/revalidation.js'
import {ToolError, UsageError} from '../lib/errors.js'
import {pluralize} from '../lib/text.js'
import {describeRisk} from '../model/risks/risk.js'
import {backUpMessages} from '../operations/messages/backup/backup.js'
import {BackupFile} from '../operations/messages/backup/backup_file.js'
import {type DeliveryLimitPlan, requeuesAtTail} from '../operations/messages/move/delivery_limit.js'
import {findReordering, type Peek, planPeek, withPeeks} from '../operations/messages/peek.js'
import {warnOfAmqp10Clients} from '../operations/state/amqp10.js'
import {assertDeadLettersArrive} from '../operations/state/risks.js'
import {fromJson} from '../output/columns.js'
import {assertUnbuffered} from '../output/delivery.js'

export default class GetMessages extends ApiCommand<typeof GetMessages> {
  static override isExtension = true
  static override summary = 'Inspect messages in a queue, or back them up'
  static override description =
    'Fetch messages from a queue and requeue them, unless --remove or --reject is set. Messages are removed in chunks, after they have been written. In a quorum queue, requeueing can change their order. Each get can count toward the delivery limit, so a temporary policy raises the limit meanwhile, which requires the policymaker tag'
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
        'Allow fetching from a quorum queue whose delivery limit cannot be raised, removing messages that cannot be restored exactly from JSON, removing from a quorum queue without a delivery limit, or rejecting while the dead-letter queue is down',
    }),
    'output-file': Flags.string({
      exclusive: ['raw', 'truncate'],
      helpValue: '<file>',
      summary: 'Write the messages to a new file for publish_message --from, instead of printing them',
    }),
    raw: Flags.boolean({summary: 'Print only the payloads, byte for byte. If --count is above 1, a newline ends each'}),
    truncate: Flags.integer({
      // It would discard part of each removed message.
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
    const {vhost, count, remove, reject, truncate} = this.flags
    const name = this.args.queue
    if (reject) await assertSupported(this.client, ['messageRejection'])
    await queues.assertNodeRunning(this.client, vhost, name)
    const found = await queues.get(this.client, vhost, name, ['type', 'arguments']).catch(async (error) => {
      throw error instanceof QueueNotFound ? await queues.notFoundErrorWithHint(this.client, vhost, name) : error
    })
    const queue = {...found, vhost, name}
    if (queue.type === 'stream')
      throw new ToolError(`'${name}' is a stream, which the management API cannot read: use a client.`, 'unavailable')
    const needsRoute = reject && !this.flags['allow-data-loss']
    const guard = needsRoute && (await runCheck(this.client, () => assertDeadLettersArrive(this.client, queue)))
    const client = guard ? this.client.withGuard(guard) : this.client
    const ackMode = remove ? 'remove' : reject ? 'reject' : 'keep'
    const plan = await planPeek(this.client, queue)
    if (plan.risk && !this.flags['allow-data-loss'])
      throw new ToolError(
        `nothing was fetched: ${describeRisk(plan.risk)}. To fetch them anyway, add --allow-data-loss.`,
        'differs',
      )
    let received: messages.ReceivedMessage[] = []
    await withPeeks(this.client, this.context, plan, async (peek) => {
      if (ackMode !== 'keep') return this.#drain(client, queue, ackMode, peek)
      received = await peek(() => messages.get(this.client, queue, {count, ackMode, truncate}))
      await this.#printMessages(received)
    })
    if (ackMode === 'keep') await this.#warnOfDeliveryLimit(queue, received, plan)
  }

  async #warnOfDeliveryLimit(queue: queues.Queue, received: messages.ReceivedMessage[], {risk}: DeliveryLimitPlan) {
    const {name} = queue
    const remainingRequeues = await countRemainingRequeues(this.client, queue, received)
    if (remainingRequeues === undefined) return
    if (remainingRequeues < 0 && risk)
      this.io.warn(
        `Warning: '${name}' has dropped or dead-lettered the messages that were at its delivery limit. This output may be their only copy.`,
      )
    else if (remainingRequeues < 6)
      this.io.warn(
        `Warning: each get counts toward the delivery limit. After ${pluralize(Math.max(0, remainingRequeues), 'more requeue')}, the broker may drop or dead-letter a message from '${name}'.`,
      )
  }

  /** `drain` reports what was removed. */
  protected override reportInterruption() {}

  async #printMessages(received: readonly messages.ReceivedMessage[]): Promise<void> {
    if (!this.flags.raw) this.#warnOfNulls(received)
    if (this.#file) return this.#file.append(received)
    const separator = this.#printedCount === 0 ? '' : '\n'
    // The `read` of a shell discards a last line that has no newline.
    if (this.flags.raw) this.io.printBytes(concatPayloads(received, this.flags.count > 1 ? '\n' : ''))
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

  /** Removes messages, each of them after it was printed. */
  async #drain(client: HttpClient, queue: queues.Queue, ackMode: 'remove' | 'reject', peek: Peek): Promise<void> {
    const {vhost, count, raw, 'allow-data-loss': isLossy} = this.flags
    const format = this.#file ? 'json_stream' : raw || this.#isText ? 'text' : this.printer.formatterName
    const isBackup = ackMode === 'remove' && format.startsWith('json') && !isLossy
    if (isBackup) await warnOfAmqp10Clients(this.client, vhost)
    const remainingCount = await backUpMessages(client, this.context, {
      vhost,
      name: this.args.queue,
      count,
      ackMode,
      isChunked: ['text', 'table', 'json_stream'].includes(format),
      isBackup,
      isOrderUnsafe: !isLossy && (await requeuesAtTail(this.client, queue)),
      reorders: isLossy ? undefined : await findReordering(this.client, queue),
      peek,
      file: this.#file,
      print: (received) => this.#printMessages(received),
    })
    if (this.#file) this.#file.remainingCount = remainingCount
    if (this.#printedCount === 0 && (this.printer.isObjectFormat || this.#isText)) await this.#printMessages([])
  }
}
