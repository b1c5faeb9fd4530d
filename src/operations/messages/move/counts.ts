import {setTimeout} from 'node:timers/promises'
import type {Queue} from '../../../client/api/queue.js'
import {availabilityFields, type Count, countOf, QueueUnavailable} from '../../../client/api/queue_counts.js'
import * as queues from '../../../client/api/queues.js'
import type {HttpClient} from '../../../client/http/client.js'

/** A queue by its name. */
export interface Place {
  vhost: string
  name: string
}

/** The known counts of a queue. */
export type QueueDepth = Pick<Required<Queue>, 'type' | 'messages' | 'messages_ready' | 'messages_unacknowledged'>

/**
 * Counts the messages of a classic or quorum queue.
 * @throws ToolError (65) if the queue does not exist; QueueUnavailable if it has no count
 */
export async function count(client: HttpClient, {vhost, name}: Place): Promise<QueueDepth> {
  const queue = await queues.findCounted(client, vhost, name)
  if (!queue) throw queues.missing(vhost, name)
  const [messages, ready] = [countOf(queue), countOf(queue, 'messages_ready')]
  if (messages === 'unknown' || ready === 'unknown') throw new QueueUnavailable(queue)
  return {type: queue.type, messages, messages_ready: ready, messages_unacknowledged: messages - ready}
}

/** Like `countNow`, for a report or a queue of any type: a stream and a queue that is unavailable have no count. */
export const countIfKnown = (client: HttpClient, place: Place): Promise<Count> =>
  countNow(client, place).then(
    ({messages}) => messages,
    (error) => {
      if (error instanceof QueueUnavailable) return 'unknown'
      throw error
    },
  )

/** Quorum queues tell their numbers every 5 seconds. */
const ageMs = 5500

/**
 * Counts messages. The numbers of a quorum queue are old until they change, or until they have had the time to.
 * @param isEnough ends the wait earlier
 */
export async function countNow(
  client: HttpClient,
  place: Place,
  isEnough = (_: QueueDepth) => false,
): Promise<QueueDepth> {
  const first = await count(client, place)
  if (first.type !== 'quorum') return first
  let last = first
  for (const end = Date.now() + ageMs; Date.now() < end && !isEnough(last) && isSame(first, last); ) {
    await setTimeout(250)
    last = await count(client, place)
  }
  return last
}

/** The bytes of messages are in the statistics, and those of new messages come after this many milliseconds. */
const bytesAgeMs = 10_500

/** Adds up the bytes of the messages in a queue, once the statistics know all that are there now. Streams do not report them. */
export async function countBytes(client: HttpClient, {vhost, name}: Place): Promise<Count> {
  await setTimeout(bytesAgeMs)
  return countOf(await queues.get(client, vhost, name, ['message_bytes', ...availabilityFields]), 'message_bytes')
}

export const isSame = (one: QueueDepth, other: QueueDepth) =>
  one.messages === other.messages && one.messages_ready === other.messages_ready

/** How many messages there are to move, at most as many as wanted. */
export async function countWanted(
  client: HttpClient,
  place: Place,
  wanted = Number.POSITIVE_INFINITY,
): Promise<number> {
  const {messages_ready: ready} = await countNow(client, place, (now) => now.messages_ready >= wanted)
  return Math.min(wanted, ready)
}
