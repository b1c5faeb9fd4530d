import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ActionCommand} from '../cli/base/action.js'
import {headerFilterFlag, noMatchWarning, parseHeaderFilter} from '../cli/flags/header_filter.js'
import {timeout, vhost} from '../cli/parser/flags.js'
import {formatMovePreview} from '../cli/views/move_preview.js'
import {DryRunEnd} from '../client/http/guards.js'
import {ignoreError, ToolError, UsageError} from '../lib/errors.js'
import {pluralize} from '../lib/text.js'
import {describeLastingExchanges} from '../operations/messages/lasting_exchange.js'
import {type Backlog, countBacklog} from '../operations/messages/move/backlog.js'
import {withCancellation} from '../operations/messages/move/cancellation.js'
import {assertNoOtherMove, runAfterEarlierMoves} from '../operations/messages/move/earlier_moves.js'
import {withRouteCleanup} from '../operations/messages/move/errors.js'
import {openExchangeDestination} from '../operations/messages/move/exchange_destination.js'
import type {HeaderFilter} from '../operations/messages/move/header_filter.js'
import {moveMessages, moveRequirements, sortingRequirements} from '../operations/messages/move/move.js'
import {countSelected} from '../operations/messages/move/peek_all.js'
import {summarizeMove} from '../operations/messages/move/result.js'
import {
  fetchMoveSource,
  type MoveDestination,
  type MoveSource,
  openQueueDestination,
} from '../operations/messages/move/source_destination.js'
import {warnOfAmqp10Clients} from '../operations/state/amqp10.js'
import type {ResourceRef} from '../operations/state/counts.js'
import {PartitionGuard} from '../operations/state/partitions.js'
import {confirm} from '../output/prompt.js'

export default class MoveMessages extends ActionCommand<typeof MoveMessages> {
  static override isExtension = true
  static override summary = 'Move messages from one queue to another'
  static override description =
    "Move ready messages from a queue to another queue or an exchange. An interruption loses none, but can duplicate some. For details, see 'rmqctl help reference/messages'"
  static override usage =
    'move_messages <source> <destination> [--count <count> | --header <name=value>] [--routing-key <key>] [--to-exchange] [--to-vhost <vhost>]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --vhost orders invoices.failed invoices',
    '<%= config.bin %> <%= command.id %> --routing-key reports celery reports',
    '<%= config.bin %> <%= command.id %> --header task=reports.build celery slow',
    '<%= config.bin %> <%= command.id %> --count 100 --to-vhost archive invoices old',
  ]
  static override section = 'Messages'
  static override guides = ['shovel-dynamic']
  static override access =
    'the policymaker tag and permissions in both virtual hosts, or the administrator tag; also the rabbitmq_shovel plugin'
  static override exits = {
    differs: 'Nothing was moved, because the source or the destination may drop messages',
    partial: 'Some messages were not moved, or the broker or its shovel failed during the move',
  }
  static override verifyWith = 'list_queues'
  static override args = {
    source: Args.string({required: true, description: 'Source queue'}),
    destination: Args.string({required: true, description: 'Destination queue, or exchange with --to-exchange'}),
  }
  static override flags = {
    ...vhost,
    count: Flags.integer({
      min: 1,
      helpValue: '<count>',
      summary: 'Number of messages to move (default: all that are currently ready)',
    }),
    ...headerFilterFlag,
    'to-exchange': Flags.boolean({summary: 'Publish the messages to an exchange, with their routing keys'}),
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
  #hasWarned = false

  protected override get requirements() {
    return this.flags.header ? sortingRequirements : moveRequirements
  }

  protected override createPartitionGuards() {
    return [new PartitionGuard(this, {hasSeparateWriter: true})]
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

  protected override async perform() {
    const {vhost, 'to-vhost': toVhost = vhost, 'to-exchange': toExchange} = this.flags
    const {source: name, destination: to} = this.args
    if (name === to && vhost === toVhost && !toExchange)
      throw new UsageError('the source and the destination are the same queue')
    const source = await fetchMoveSource(this.client, {vhost, name}, this.flags['allow-data-loss'])
    return runAfterEarlierMoves(this.client, source, toVhost, async (earlierFailure) => {
      const summary = await this.#move(source, {vhost: toVhost, name: to})
      if (earlierFailure) throw new ToolError(`${summary}, but ${earlierFailure.message}`, 'partial')
      return summary
    })
  }

  async #acceptWarning(warning: string, signal: AbortSignal): Promise<boolean> {
    if (this.#hasWarned) return false
    this.#hasWarned = true
    if (!this.io.canPrompt || this.isDryRun || this.flags['allow-data-loss']) {
      this.client.warn(warning)
      return false
    }
    this.io.alert(`Warning: ${warning}`)
    if (!signal.aborted && (await confirm({...this.context, signal}, 'Move the messages anyway?'))) return true
    throw new ToolError('nothing was moved.', 'differs')
  }

  async #move(source: MoveSource, destinationRef: ResourceRef) {
    const {count = Number.POSITIVE_INFINITY, 'allow-data-loss': isLossAllowed, 'routing-key': routingKey} = this.flags
    const filter = this.#filter
    const backlog = await countBacklog(this.client, this.context, source, count)
    const ready = Math.min(backlog.messages_ready, count)
    const selected = filter && ready > 0 ? await countSelected(this.client, source, ready, filter) : ready
    const total = selected === 0 ? 0 : ready
    if (total > 0) await warnOfAmqp10Clients(this.client, source.vhost)
    else if (!this.isDryRun) await assertNoOtherMove(this.client, source)
    return withCancellation(this.context, this.connection.settings, async (client, cancellation) => {
      const open = this.flags['to-exchange'] ? openExchangeDestination : openQueueDestination
      const acceptWarning = (warning: string) => this.#acceptWarning(warning, cancellation.signal)
      const request = {source, total, filter, selected, routingKey, isLossAllowed, acceptWarning, since: backlog.since}
      if (this.isDryRun) {
        await open(client, destinationRef, request).catch(ignoreError(DryRunEnd))
        return this.#printPreview(await open(client, destinationRef, {...request, total: 0}), total, backlog)
      }
      const destination = await open(client, destinationRef, request)
      // The messages that a filter does not select keep their keys.
      const options = {source, total, backlog, routingKey: filter ? undefined : routingKey, signal: cancellation.signal}
      const counted = await withRouteCleanup(destination.route, () =>
        moveMessages(client, this.io, {...options, ...destination}),
      ).catch((error) => {
        throw destination.explainFailure?.(error) ?? error
      })
      const result = destination.recount?.(counted) ?? counted
      this.printer.printNotes(describeLastingExchanges(client))
      if (filter && ready > 0 && result.total === 0) this.io.warn(noMatchWarning)
      return summarizeMove(client, {result, source, cancellation, destination})
    })
  }

  /** @throws DryRunEnd after printing what a move of `total` messages would do */
  async #printPreview(
    {name, route, queue, mayRequeue, fetchCapacity}: MoveDestination,
    total: number,
    backlog: Backlog,
  ): Promise<never> {
    const room = queue ? await fetchCapacity(backlog.since) : total
    if (room < total)
      this.warn(`'${name}' has room for ${pluralize(room, 'more message')}, and then rejects publishes.`)
    // An exchange may not route every message.
    const exact = total === 0 || (queue !== undefined && !mayRequeue && !this.#filter && !backlog.isStale)
    const preview = {messages: total, exact, vhost: route.vhost, destinations: [name]}
    await this.printer.printResult(formatMovePreview(preview, 'moved'))
    throw new DryRunEnd()
  }
}
