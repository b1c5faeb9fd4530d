import {QueueUnavailable} from '../../../client/api/queue_counts.js'
import * as queues from '../../../client/api/queues.js'
import {assertAvailable} from '../../../client/api/unavailable_queues.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import type {Io} from '../../../output/io.js'
import {count, type Place} from './counts.js'
import {countRefused} from './rejected_count.js'
import type {Route} from './route.js'
import {type End, mostAhead, movePortion} from './shovel.js'
import type {Source} from './source_destination.js'

export interface Order {
  source: Source
  /** The exchanges that the messages go through. */
  route: Route
  /** The queue that they go to, if it is only one. */
  queue?: Place | undefined
  /** The names of all queues that may get messages, in the virtual host of the route. */
  receivers: readonly string[]
  /** How many messages can be moved now without that a queue refuses any. */
  room: () => Promise<number>
  /** Whether messages may come back all the same: refused, or because no binding matches. */
  mayReturn: boolean
  /** How many to move. */
  total: number
  /** Ends the move after the messages in flight. */
  signal: AbortSignal
}

export interface Moved extends End {
  moved: number
  /** How many came back because a queue refused them, or because no binding matched. */
  refused: number
}

/**
 * How many messages a shovel moves. They are moved also if the command is interrupted. If the shovel starts again, because a
 * node or a connection was lost, it begins to count anew, so that as many may be moved in addition.
 */
const portionSize = 1000

/**
 * If a receiver goes down, the shovel puts the messages that it holds back again and again, and counts each time as a move. So it
 * has to end before they reach the delivery limit. Half of that limit is a margin, since they do not take exact turns.
 */
const maxPortionOf = (source: Source): number =>
  Math.min(portionSize, mostAhead(source) * Math.max(1, Math.floor(source.returnsLeft / 2)))

/** Moves messages, one portion after the other, so that it can end between two of them. */
export async function move(client: HttpClient, io: Io, order: Order): Promise<Moved> {
  const {source, queue, total} = order
  const result: Moved = {moved: 0, refused: 0, isStarved: false, wasLost: false}
  const start = {
    source: await count(client, source),
    destination: queue && order.mayReturn ? await count(client, queue) : undefined,
  }
  const most = source.isFragile ? total : maxPortionOf(source)
  let gone = 0
  let room = 0
  const describe = () => `${gone} of ${total} messages moved`
  await io.withProgress({kind: 'work', describe}, async () => {
    while (result.moved < total && !order.signal.aborted) {
      if (room === 0) room = await order.room()
      const size = Math.min(most, room, total - result.moved)
      if (size === 0) break
      const before = await count(client, source)
      const watch = (ready: number) => {
        gone = result.moved + Math.min(size, Math.max(0, before.messages_ready - ready))
      }
      const end = await movePortion(client, {...order, size, watch, before}).catch(async (error) => {
        // Without the queue, the error would only name the exchange before it.
        if (queue && !(await queues.exists(client, queue.vhost, queue.name)))
          throw queues.missing(queue.vhost, queue.name)
        throw error
      })
      Object.assign(result, end, {moved: result.moved + size})
      gone = result.moved
      room -= size
      if (end.wasLost) return
      await assertReceived(client, order, result.moved - size)
      if (end.isStarved) return
    }
    const isFull = room === 0 && result.moved < total && !order.signal.aborted
    const back = order.mayReturn
      ? await countRefused(client, {source, destination: queue, size: result.moved}, start)
      : 0
    result.moved -= back
    result.refused = isFull ? total - result.moved : back
  })
  return result
}

/**
 * A queue that goes down rejects messages. The shovel returns them to the source, but counts them as moved.
 *
 * @param moved how many messages had arrived before the last shovel
 * @throws ToolError (3) if a receiver is unavailable
 */
async function assertReceived(client: HttpClient, {source, route, receivers}: Order, moved: number): Promise<void> {
  await assertAvailable(client, route.vhost, receivers).catch((error) => {
    if (!(error instanceof QueueUnavailable)) throw error
    const start = moved > 0 ? `the move stopped after at least ${moved} messages` : 'the move stopped'
    const rest = source.isFragile
      ? `'${source.name}' has dropped or dead-lettered those that reached its delivery limit meanwhile, and has the rest.`
      : `The rest is still in '${source.name}'.`
    throw new ToolError(`${start}, since ${error.message} ${rest}`, 'partial')
  })
}
