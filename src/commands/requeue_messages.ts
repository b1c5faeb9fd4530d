import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {MultiStepCommand} from '../cli/base/multi_step.ts'
import {headerFilterFlag, parseHeaderFilter} from '../cli/flags/header_filter.ts'
import {rateFlag} from '../cli/flags/rate.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import {formatMovePreview} from '../cli/views/move_preview.ts'
import {createRemainderError, describeDoubts, formatRequeueResult} from '../cli/views/requeue.ts'
import {type Need, ownObjectNeeds, toNeed} from '../client/http/needs.ts'
import type {ToolError} from '../lib/errors.ts'
import {awaitInOrder} from '../lib/parallel.ts'
import {type Backlog, countBacklog} from '../operations/messages/move/backlog.ts'
import {withCancellation} from '../operations/messages/move/cancellation.ts'
import {assertNoOtherMove, runAfterEarlierMoves} from '../operations/messages/move/earlier_moves.ts'
import {assertSelectsHeaders, type HeaderFilter} from '../operations/messages/move/header_filter.ts'
import {sortingRequirements} from '../operations/messages/move/move.ts'
import {planPace} from '../operations/messages/move/pacer.ts'
import {type Doubts, previewRequeue, requeueMessages} from '../operations/messages/move/requeue.ts'
import {findShortfall, summarizeMove} from '../operations/messages/move/result.ts'
import {fetchMoveSource, type MoveSource} from '../operations/messages/move/source.ts'
import {assertKeepsAmqp10Messages} from '../operations/state/amqp10.ts'
import {loadVhost} from '../operations/state/load.ts'
import {confirm} from '../output/prompt.ts'

export default class RequeueMessages extends MultiStepCommand<typeof RequeueMessages> {
  static override summary = 'Return dead-lettered or failed messages to their original queues'
  static override description =
    "Return the messages of a dead-letter or error queue to the queues that their headers name. A message without an origin remains. For the limits, see 'rmqctl help moves'"
  static override usage =
    'requeue_messages <queue> [--count <count> | --header <name=value>] [--rate <messages>] [--yes]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --vhost orders failed',
    '<%= config.bin %> <%= command.id %> --header MT-Fault-ExceptionType=System.TimeoutException orders_error',
    '<%= config.bin %> <%= command.id %> --rate 50 failed',
    '<%= config.bin %> <%= command.id %> --yes error',
  ]
  static override section = 'Messages'
  static override guides = ['dlx', 'shovel-dynamic']
  static override access =
    'the rabbitmq_shovel plugin, the administrator tag (before RabbitMQ 4.3.8 and 4.4.1, the policymaker tag), and permissions for all queues in the virtual host'
  static override exits = {
    differs:
      'Nothing was moved, because a queue of origin was not confirmed, a queue may drop messages, or --rate is unsafe',
    partial:
      'Some messages have no confirmed origin or were not moved, none has a header that --header names, or the broker or its shovel failed during the move',
  }
  static override verifyWith = 'list_queues'
  static override args = {queue: Args.string({required: true, description: 'Dead-letter queue or error queue'})}
  static override flags = {
    ...vhost,
    count: Flags.integer({
      min: 1,
      helpValue: '<count>',
      summary: 'Number of messages to process (default: all that are currently ready)',
    }),
    ...headerFilterFlag,
    ...rateFlag,
    yes: Flags.boolean({
      summary:
        'Requeue without asking: to any queue that a header names, and with a replaced routing key if the original is unknown',
    }),
    'allow-data-loss': Flags.boolean({
      summary: 'Requeue messages even if some may be dropped',
    }),
    ...timeout,
  }

  #filter: HeaderFilter | undefined

  override get needs(): Need[] {
    // The messages name their destinations.
    return [...ownObjectNeeds, toNeed('read', this.args.queue), {access: 'write', pattern: '.*'}]
  }

  protected override get requirements() {
    return {...sortingRequirements, purpose: 'requeue messages'}
  }

  protected override get partitionGuard() {
    return {hasSeparateWriter: true}
  }

  protected override async prepare() {
    this.#filter = await parseHeaderFilter(this.flags.header)
    await super.prepare()
  }

  protected override banner() {
    return `Requeueing messages from queue '${this.args.queue}' in vhost '${this.flags.vhost}' ...`
  }

  protected override async work() {
    const {vhost, 'allow-data-loss': isLossAllowed} = this.flags
    const queue = {vhost, name: this.args.queue}
    const source = fetchMoveSource(this.client, queue, isLossAllowed)
    const requeue = async (earlierFailure: ToolError | undefined) => {
      const remainderError = await this.#requeue(await source)
      if (earlierFailure ?? remainderError) throw earlierFailure ?? remainderError
    }
    await runAfterEarlierMoves(this.client, queue, requeue, source)
  }

  /** Returns an error if wanted messages remain in `source`, or if --header names a header that none has. */
  async #requeue(source: MoveSource) {
    const {count = Number.POSITIVE_INFINITY, 'allow-data-loss': isLossAllowed, yes} = this.flags
    const filter = this.#filter
    const backlog = await countBacklog(this.client, this.context, source, count)
    const total = Math.min(backlog.messages_ready, count)
    if (filter && total > 0 && !isLossAllowed) await assertSelectsHeaders(filter, backlog)
    if (total === 0 && !this.isDryRun) await assertNoOtherMove(this.client, source)
    return withCancellation(this.context, this.connection, async (client, cancellation) => {
      const {signal} = cancellation
      const confirm = yes ? undefined : (doubts: Doubts) => this.#confirm(doubts, signal)
      const request = {source, total, backlog, filter, signal, isLossAllowed, confirm}
      const [pacer, state] = await awaitInOrder([
        assertKeepsAmqp10Messages(client, request).then(() => planPace(client, this.flags.rate, request)),
        loadVhost(client, source.vhost, {queues: 'all', exchanges: 'all'}),
      ])
      const options = {...request, pacer, state}
      if (this.isDryRun) return this.#printPreview(await previewRequeue(client, this.context, options), total, backlog)
      const outcome = await requeueMessages(client, this.context, options)
      const {result, requeued, unmatched} = outcome
      const isLimited = this.flags.count !== undefined || backlog.messages > total
      if (!result.wasDisrupted) await this.printer.printResult(formatRequeueResult(source, outcome, isLimited))
      if ((await summarizeMove(client, {result, source, cancellation})) === undefined) return undefined
      if (unmatched > 0) return createRemainderError(client, source, outcome)
      return findShortfall(source, backlog, total > 0 && requeued.size === 0 ? filter : undefined)
    })
  }

  async #printPreview(destinations: readonly string[], total: number, {delayed}: Backlog): Promise<undefined> {
    if (delayed) this.warn(delayed)
    const preview = {messages: total, exact: total === 0, vhost: this.flags.vhost, destinations}
    await this.printer.printResult(formatMovePreview(preview, 'requeued'))
    return undefined
  }

  async #confirm(doubts: Doubts, signal: AbortSignal): Promise<boolean> {
    if (!this.io.canPrompt || signal.aborted) return false
    this.io.alert(...describeDoubts(this.args.queue, doubts))
    const question = `Requeue messages to these queues${doubts.rekeyed.length > 0 ? ', with the replaced keys' : ''}?`
    return confirm({...this.context, signal}, question)
  }
}
