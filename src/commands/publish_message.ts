import * as Args from '@oclif/core/args'
import {printOutcome} from '../cli/base/action.ts'
import {MultiStepCommand} from '../cli/base/multi_step.ts'
import {isRegularFile, publishFlags, readInputMessages} from '../cli/flags/published_messages.ts'
import {MessageQuery} from '../cli/views/message_query.ts'
import {findDownReceiver, type Message} from '../client/api/messages/index.ts'
import {AlreadyReported, exitCodes, ToolError, UsageError} from '../lib/errors.ts'
import {formatList, pluralize} from '../lib/text.ts'
import {QueueUnavailable} from '../model/queue_counts.ts'
import {Publications} from '../operations/messages/backup/publications.ts'
import {MessageRestorer} from '../operations/messages/backup/restore.ts'

export default class PublishMessage extends MultiStepCommand<typeof PublishMessage> {
  static override summary = 'Publish a message'
  static override description =
    'Publish a message and wait for the publisher confirm. A publish that may have reached the broker is never retried. With --from, restore messages saved by get_messages: each goes only to its original queue, unless you name another destination'
  static override usage = 'publish_message [<payload>] [--exchange <exchange>] [--routing-key <key>]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --vhost orders --exchange events --routing-key invoice.created \'{"id": 7}\'',
    '<%= config.bin %> <%= command.id %> --routing-key clicks --each-line --file access.log',
    '<%= config.bin %> <%= command.id %> --vhost orders --from backup.jsonl',
    '<%= config.bin %> <%= command.id %> --from failed.jsonl --where origin=invoices --to-queue invoices --rate 50',
  ]
  static override section = 'Messages'
  static override guides = ['publishers']
  static override access = 'the management tag and permission to write to the exchange'
  static override exits = {
    differs: 'With --from: nothing was published, because a queue would lose messages',
    partial:
      'Only some messages were published or routed; with --from also if null headers were omitted, or a network partition may discard the messages',
    unavailable: 'All messages were unroutable',
  }
  static override verifyWith = 'list_queues'
  static override args = {payload: Args.string({description: 'Message payload, or - for standard input'})}
  static override flags = publishFlags

  #publications: Publications | undefined
  /** The number of messages in the file that --from names. `undefined` for a pipe, which cannot be counted in advance. */
  #total: number | undefined
  #unroutableCount = 0
  #skippedCount = 0
  #query!: MessageQuery
  readonly #omittedHeaders = new Set<string>()
  #restoresFromPipe = false

  protected override validate() {
    const {args, flags} = this
    const sources = [args.payload, flags.file, flags.from].filter((source) => source !== undefined)
    if (sources.length === 0) throw UsageError.notEnoughArguments()
    if (sources.length > 1) throw new UsageError('specify exactly one of <payload>, --file and --from')
    if (flags.from === undefined && !flags.exchange && flags['routing-key'] === undefined)
      throw new UsageError('the default exchange requires a queue name: set --routing-key or --exchange')
    if (flags.rate !== undefined && flags.from === undefined && !flags['each-line'])
      throw new UsageError('--rate needs several messages: add --from or --each-line')
    this.#query = new MessageQuery(flags)
  }

  protected override get limits() {
    const {concurrency} = this.flags
    return concurrency === undefined ? super.limits : {maxSockets: concurrency}
  }

  protected override async prepare() {
    const {payload} = this.args
    if (this.flags['each-line'] && payload !== undefined && (await isRegularFile(payload)))
      throw new UsageError(
        `'${payload}' is a file, and would be taken for the payload: to publish its lines, put --file before it`,
      )
    await super.prepare()
    this.#restoresFromPipe = this.flags.from !== undefined && !(await isRegularFile(this.flags.from))
  }

  /**
   * Guards only a restore, after which the user may delete the backup. A pipe is not refused, because it may carry the only
   * copy of its messages, as from `get_messages --remove`.
   */
  protected override get partitionGuard() {
    return this.flags.from === undefined ? undefined : {mustProceed: this.#restoresFromPipe}
  }

  protected override progress() {
    return this.#publications?.describeProgress(this.#total) ?? ''
  }

  /** Does nothing, because `perform` reports an interruption with its own shutdown hook. */
  protected override reportInterruption() {}

  /** Only a dry run needs this check, because the response to a real publish reveals a queue that is down. */
  async #assertReceiversRun(message: Message) {
    const down = await findDownReceiver(this.client, this.flags.vhost, message)
    if (down?.isCertain) throw new QueueUnavailable(down.queue)
  }

  protected override async work() {
    await printOutcome(this, await this.perform())
  }

  protected async perform() {
    const {vhost, concurrency = 1, rate} = this.flags
    const restorer = new MessageRestorer(this.client, vhost, this.flags['allow-data-loss'], !this.#restoresFromPipe)
    const publications = new Publications(concurrency, rate)
    this.#publications = publications
    let interruption: Promise<void> | undefined
    const removeHook = this.context.shutdown.addHook(() => {
      interruption = this.#interrupt(publications, restorer)
      return interruption
    })
    await this.#publishAll(publications, restorer).catch((error) => publications.errors.push(error))
    await publications.settle()
    // The signal may have arrived just now. Its hook reports the result, and then ends the process.
    if (interruption) {
      await interruption
      throw new AlreadyReported(exitCodes.partial)
    }
    removeHook()
    this.#assertAllPublished(publications)
    this.#assertAllRouted(publications)
    this.#assertUnaltered(publications)
    if (this.#query.isSearch)
      return `${pluralize(publications.count, 'message')} published, ${pluralize(this.#skippedCount, 'line')} skipped`
    return publications.count === 1 ? 'Message published' : `${publications.count} messages published`
  }

  get #isConcurrent(): boolean {
    return (this.flags.concurrency ?? 1) > 1
  }

  async #publishAll(publications: Publications, restorer: MessageRestorer): Promise<void> {
    await this.#query.load(this.client, this.flags.vhost)
    const options = {...this.flags, query: this.#query, onSkipped: () => this.#skippedCount++}
    for await (const input of readInputMessages(this.client, this.io, this.args.payload, options)) {
      await publications.pace()
      const {queue, line, total, omittedHeaders = [], ...message} = input
      this.#total = total
      for (const name of omittedHeaders) this.#omittedHeaders.add(name)
      if (line !== undefined) await restorer.assertKept(queue, message, total)
      if (this.isDryRun && queue === undefined) await this.#assertReceiversRun(message)
      await publications.add(line, async () => {
        if (!(await restorer.publish(queue, message))) this.#unroutableCount++
      })
      if (publications.hasStopped) break
    }
  }

  async #interrupt(publications: Publications, restorer: MessageRestorer): Promise<void> {
    const isSending = () => this.client.changes.inFlight.size > 0
    await publications.interrupt(isSending)
    const next = isSending() ? ' The next one may have been published too.' : ''
    this.io.alert(`Interrupted: ${publications.summary}.${this.#isConcurrent ? publications.caveat : next}`)
    restorer.stop()
  }

  #assertAllPublished(publications: Publications): void {
    const {errors, count, summary} = publications
    if (errors.length === 0) return
    const [error] = errors
    const caveat = this.#isConcurrent ? publications.caveat : ''
    if ((count === 0 && caveat === '') || !(error instanceof ToolError)) throw error
    throw new ToolError(`${summary}, then: ${error.message}${caveat}`, count === 0 ? error.exit : 'partial', {
      cause: error,
    })
  }

  #assertAllRouted({count}: Publications): void {
    if (this.#unroutableCount === 0) return
    const subject = count === 1 ? 'the message' : `${this.#unroutableCount} of ${count} messages`
    throw new ToolError(
      `unroutable: no queue received ${subject}. Check the bindings with describe_exchange.`,
      this.#unroutableCount === count ? 'unavailable' : 'partial',
    )
  }

  /** A refusal would not help: the backup may be the only copy, and there is no other way to restore it. */
  #assertUnaltered({summary}: Publications): void {
    if (this.#omittedHeaders.size === 0 || this.flags['allow-data-loss']) return
    const names = formatList([...this.#omittedHeaders].map((name) => `'${name}'`))
    throw new ToolError(
      `the restore is complete (${summary}), but null values in ${names} were omitted, as were arrays that contain one, because the management API cannot publish such headers.`,
      'partial',
    )
  }
}
