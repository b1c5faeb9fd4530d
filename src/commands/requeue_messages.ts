import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.js'
import {timeout, vhost} from '../cli/parser/flags.js'
import {withCancellation} from '../operations/messages/move/cancellation.js'
import {fetchMovableCount} from '../operations/messages/move/counts.js'
import {finishEarlierMoves} from '../operations/messages/move/earlier_moves.js'
import {formatRequeueResult, requeueDeadLetters, requeueRequirements} from '../operations/messages/move/requeue.js'
import {summarizeMove} from '../operations/messages/move/result.js'
import {fetchMoveSource} from '../operations/messages/move/source_destination.js'

export default class RequeueMessages extends ApiCommand<typeof RequeueMessages> {
  static override isExtension = true
  static override summary = 'Send dead letters back to the queues that they come from'
  static override description =
    'Send dead letters back to the queues in which they last became dead letters. Messages that come from no queue of the virtual host, or from one that no longer dead-letters, stay where they are. Each message keeps its routing key as a dead letter, and its header x-death has the original one'
  static override usage = 'requeue_messages <queue> [--count <count>]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders failed']
  static override section = 'Messages'
  static override guides = ['dlx', 'shovel-dynamic']
  static override access = 'the policymaker tag, and permissions for all queues in the virtual host'
  static override exits = {partial: 'Some messages were not moved, or the broker was away during the move'}
  static override verifyWith = 'list_queues'
  static override args = {queue: Args.string({required: true, description: 'Queue that holds the dead letters'})}
  static override flags = {
    ...vhost,
    count: Flags.integer({min: 1, helpValue: '<count>', summary: 'How many to take (default: all that are there now)'}),
    ...timeout,
  }
  static override effect = 'write' as const

  protected override get requirements() {
    return requeueRequirements
  }

  protected override banner() {
    return `Sending dead letters of queue '${this.args.queue}' in vhost '${this.flags.vhost}' back ...`
  }

  protected override async work() {
    const source = await fetchMoveSource(this.client, {vhost: this.flags.vhost, name: this.args.queue})
    await finishEarlierMoves(this.client, source, source.vhost)
    const total = await fetchMovableCount(this.client, source, this.flags.count)
    await withCancellation(this.context, this.settings, async (client, cancellation) => {
      const {result, given} = await requeueDeadLetters(client, this.io, source, {total, signal: cancellation.signal})
      if (given) await this.printResultAs(formatRequeueResult(source, given, this.flags.count && total))
      if (given?.get(source.name)) this.io.warn('What stayed comes from no queue that sends its dead letters here.')
      if (!given && !result.wasDisrupted)
        this.io.warn('The broker does not tell where they went: list_queues shows it.')
      await summarizeMove(client, {result, source, total, cancellation})
    })
  }
}
