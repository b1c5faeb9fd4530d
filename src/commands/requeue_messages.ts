import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.js'
import {timeout, vhost} from '../cli/parser/flags.js'
import {withCancellation} from '../operations/messages/move/cancellation.js'
import {assertNoOtherMove, runAfterEarlierMoves} from '../operations/messages/move/earlier_moves.js'
import {
  countRemaining,
  formatRequeueResult,
  requeueDeadLetters,
  requeueRequirements,
} from '../operations/messages/move/requeue.js'
import {summarizeMove} from '../operations/messages/move/result.js'
import {fetchMoveSource, type MoveSource} from '../operations/messages/move/source_destination.js'
import {warnOfAmqp10Clients} from '../operations/state/amqp10.js'
import {fetchFreshDepth} from '../operations/state/counts.js'

export default class RequeueMessages extends ApiCommand<typeof RequeueMessages> {
  static override isExtension = true
  static override summary = 'Return dead-lettered messages to their original queues'
  static override description =
    'Return dead-lettered messages to the queues that last dead-lettered them. A message remains in place if that queue no longer exists or no longer dead-letters. Each message keeps its dead-letter routing key; the original key is in its x-death header. It arrives through the exchange QUEUE.rmqctl, which stays, so that consumers can republish it. An AMQP 1.0 message loses properties such as its subject'
  static override usage = 'requeue_messages <queue> [--count <count>]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders failed']
  static override section = 'Messages'
  static override guides = ['dlx', 'shovel-dynamic']
  static override access =
    'the policymaker tag, permissions for all queues in the virtual host, and the rabbitmq_shovel plugin'
  static override exits = {
    differs: 'Nothing was moved, because the dead-letter queue or a queue of origin may drop messages',
    partial: 'Some messages were not moved, or the broker or its shovel failed during the move',
  }
  static override verifyWith = 'list_queues'
  static override args = {queue: Args.string({required: true, description: 'Dead-letter queue'})}
  static override flags = {
    ...vhost,
    count: Flags.integer({
      min: 1,
      helpValue: '<count>',
      summary: 'Number of messages to process (default: all that are currently ready)',
    }),
    'allow-data-loss': Flags.boolean({
      summary: 'Requeue messages even if some may be dropped',
    }),
    ...timeout,
  }
  static override effect = 'write' as const

  protected override get requirements() {
    return requeueRequirements
  }

  protected override banner() {
    return `Requeueing dead-lettered messages from queue '${this.args.queue}' in vhost '${this.flags.vhost}' ...`
  }

  protected override async work() {
    const {vhost, 'allow-data-loss': isLossAllowed} = this.flags
    const source = await fetchMoveSource(this.client, {vhost, name: this.args.queue}, isLossAllowed)
    await runAfterEarlierMoves(this.client, source, vhost, async (earlierFailure) => {
      await this.#requeue(source)
      if (earlierFailure) throw earlierFailure
    })
  }

  async #requeue(source: MoveSource) {
    const {vhost, count = Number.POSITIVE_INFINITY, 'allow-data-loss': isLossAllowed} = this.flags
    const depth = await fetchFreshDepth(this.client, source, ({messages_ready: ready}) => ready >= count)
    const total = Math.min(depth.messages_ready, count)
    if (total > 0) await warnOfAmqp10Clients(this.client, vhost)
    else await assertNoOtherMove(this.client, source)
    await withCancellation(this.context, this.connection.settings, async (client, cancellation) => {
      const {result, given, hasPeeked, notes} = await requeueDeadLetters(client, this.context, source, {
        total,
        sourceCount: depth.messages,
        signal: cancellation.signal,
        isLossAllowed,
      })
      this.printer.printNotes(notes)
      if (given) {
        const stayed = await countRemaining(client, source, {result, given, total})
        await this.printer.printResult(formatRequeueResult(source, given, stayed, !!this.flags.count))
      }
      const otherCause = hasPeeked ? ', or were not among the first when the command started' : ''
      if (given?.get(source.name))
        this.io.warn(`The remaining messages did not come from a queue that dead-letters to this one${otherCause}.`)
      await summarizeMove(client, {result, source, total, cancellation})
    })
  }
}
