import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {printOutcome} from '../cli/base/action.ts'
import {MultiStepCommand} from '../cli/base/multi_step.ts'
import {headerFilterFlag, parseHeaderFilter} from '../cli/flags/header_filter.ts'
import {rateFlag} from '../cli/flags/rate.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import {formatMovePreview} from '../cli/views/move_preview.ts'
import {DryRunEnd} from '../client/http/guards.ts'
import {type Need, ownObjectNeeds, toNeed} from '../client/http/needs.ts'
import {ignoreError, ToolError, UsageError} from '../lib/errors.ts'
import {pluralize} from '../lib/text.ts'
import {type Backlog, countBacklog} from '../operations/messages/move/backlog.ts'
import {withCancellation} from '../operations/messages/move/cancellation.ts'
import {fetchMoveDestination, type MoveDestination} from '../operations/messages/move/destination.ts'
import {assertNoOtherMove, runAfterEarlierMoves} from '../operations/messages/move/earlier_moves.ts'
import {assertSelectsHeaders, countSelected, type HeaderFilter} from '../operations/messages/move/header_filter.ts'
import {moveRequirements, sortingRequirements} from '../operations/messages/move/move.ts'
import {planPace} from '../operations/messages/move/pacer.ts'
import {findShortfall, summarizeMove} from '../operations/messages/move/result.ts'
import {fetchAvailableQueue, fetchMoveSource, type MoveSource} from '../operations/messages/move/source.ts'
import {describeHeldBack, moveToQueue} from '../operations/messages/move/to_queue.ts'
import {assertKeepsAmqp10Messages} from '../operations/state/amqp10.ts'
import type {ResourceRef} from '../operations/state/counts.ts'

export default class MoveMessages extends MultiStepCommand<typeof MoveMessages> {
  static override summary = 'Move messages from one queue to another'
  static override description =
    "Move ready messages from a queue to another queue. An interruption loses none, but can duplicate some. For the limits, see 'rmqctl help moves'"
  static override usage =
    'move_messages <source> <destination> [--count <count> | --header <name=value>] [--rate <messages>] [--routing-key <key>] [--to-vhost <vhost>]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --vhost orders invoices.failed invoices',
    '<%= config.bin %> <%= command.id %> --routing-key reports celery reports',
    '<%= config.bin %> <%= command.id %> --header task=reports.build celery slow',
    '<%= config.bin %> <%= command.id %> --count 100 --to-vhost archive invoices old',
  ]
  static override section = 'Messages'
  static override guides = ['shovel-dynamic']
  static override access =
    'the rabbitmq_shovel plugin, and the administrator tag or, before RabbitMQ 4.3.8 and 4.4.1, the policymaker tag and permissions in both virtual hosts'
  static override exits = {
    differs:
      'Nothing was moved, because messages may be lost or altered, --header names a property, or --rate is unsafe',
    partial:
      'Some messages were not moved, none has a header that --header names, or the broker or its shovel failed during the move',
  }
  static override verifyWith = 'list_queues'
  static override args = {
    source: Args.string({required: true, description: 'Source queue'}),
    destination: Args.string({required: true, description: 'Destination queue'}),
  }
  static override flags = {
    ...vhost,
    count: Flags.integer({
      min: 1,
      helpValue: '<count>',
      summary: 'Number of messages to move (default: all that are currently ready)',
    }),
    ...headerFilterFlag,
    ...rateFlag,
    'routing-key': Flags.string({
      helpValue: '<key>',
      summary: 'Routing key for the moved messages (default: each keeps its own)',
    }),
    'allow-data-loss': Flags.boolean({summary: 'Move messages even if some may be dropped'}),
    'to-vhost': Flags.string({
      helpValue: '<vhost>',
      summary: 'Destination virtual host (default: the source virtual host)',
    }),
    ...timeout,
  }

  #filter: HeaderFilter | undefined

  override get needs(): Need[] {
    const {source, destination} = this.args
    return [...ownObjectNeeds, toNeed('read', source), toNeed('write', source), toNeed('write', destination)]
  }

  protected override get requirements() {
    return this.flags.header ? sortingRequirements : moveRequirements
  }

  protected override get partitionGuard() {
    return {hasSeparateWriter: true}
  }

  protected override validate() {
    if (Buffer.byteLength(this.flags['routing-key'] ?? '') > 255)
      throw new UsageError('--routing-key must not be longer than 255 bytes')
  }

  protected override async prepare() {
    this.#filter = await parseHeaderFilter(this.flags.header)
    await super.prepare()
  }

  protected override banner() {
    const {source, destination} = this.args
    const {vhost, 'to-vhost': toVhost = vhost} = this.flags
    const origin = toVhost === vhost ? '' : ` in vhost '${vhost}'`
    return `Moving messages from '${source}'${origin} to '${destination}' in vhost '${toVhost}' ...`
  }

  protected override async work() {
    await printOutcome(this, await this.perform())
  }

  protected async perform() {
    const {vhost, 'to-vhost': toVhost = vhost} = this.flags
    const {source: name, destination: to} = this.args
    if (name === to && vhost === toVhost) throw new UsageError('the source and the destination are the same queue')
    const source = fetchMoveSource(this.client, {vhost, name}, this.flags['allow-data-loss'])
    const move = async (earlierFailure: ToolError | undefined) => {
      const summary = await this.#move(await source, {vhost: toVhost, name: to})
      if (earlierFailure) throw new ToolError(`${summary}, but ${earlierFailure.message}`, 'partial')
      return summary
    }
    return runAfterEarlierMoves(this.client, {vhost, name}, move, source)
  }

  async #move(source: MoveSource, destinationRef: ResourceRef) {
    const {count = Number.POSITIVE_INFINITY, 'allow-data-loss': isLossAllowed, 'routing-key': routingKey} = this.flags
    const filter = this.#filter
    // A mistyped destination should not cost the first message an attempt.
    if (source.type === 'quorum') await fetchAvailableQueue(this.client, destinationRef)
    const backlog = await countBacklog(this.client, this.context, source, count)
    const ready = Math.min(backlog.messages_ready, count)
    if (filter && ready > 0 && !isLossAllowed) await assertSelectsHeaders(filter, backlog)
    const selected = filter && ready > 0 ? await countSelected(filter, backlog, ready) : ready
    const total = selected === 0 ? 0 : ready
    if (total === 0 && !this.isDryRun) await assertNoOtherMove(this.client, source)
    return withCancellation(this.context, this.connection, async (client, cancellation) => {
      const request = {source, total, backlog, filter, selected, routingKey, isLossAllowed, signal: cancellation.signal}
      const pacing = assertKeepsAmqp10Messages(client, request).then(() => planPace(client, this.flags.rate, request))
      const destination = await fetchMoveDestination(client, destinationRef, request, pacing)
      const pacer = await pacing
      const move = () => moveToQueue(client, this.io, {...request, destination, pacer})
      if (this.isDryRun) {
        await move().catch(ignoreError(DryRunEnd))
        return this.#printPreview(destination, total, backlog)
      }
      const result = await move()
      const summary = await summarizeMove(client, {result, source, cancellation, destination})
      const heldBack = summary && describeHeldBack(source, destination, result)
      if (heldBack) throw new ToolError(`${summary}, but ${heldBack}`, 'partial')
      const idleFilter = ready > 0 && result.total === 0 ? filter : undefined
      const shortfall = summary && (await findShortfall(source, backlog, idleFilter))
      if (shortfall)
        throw new ToolError(`${summary}, ${result.moved > 0 ? 'but' : 'because'} ${shortfall.message}`, 'partial')
      return summary
    })
  }

  /** @throws DryRunEnd after printing what a move of `total` messages would do */
  async #printPreview(destination: MoveDestination, total: number, backlog: Backlog): Promise<never> {
    const {vhost, name, mayReject} = destination
    if (backlog.delayed) this.warn(backlog.delayed)
    const room = await destination.fetchCapacity(backlog.since)
    if (room < total)
      this.warn(`'${name}' has room for ${pluralize(room, 'more message')}, and then rejects publishes.`)
    const exact = total === 0 || (!mayReject && !this.#filter)
    const preview = {messages: total, exact, vhost, destinations: [name]}
    await this.printer.printResult(formatMovePreview(preview, 'moved'))
    throw new DryRunEnd()
  }
}
