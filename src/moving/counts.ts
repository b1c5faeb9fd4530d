import {setTimeout} from 'node:timers/promises'

import type {Queue} from '../api/queue.js'
import * as queues from '../api/queues.js'
import type {Http} from '../http/client.js'

/** A queue by its name. */
export interface Place {
  vhost: string
  name: string
}

export type Count = Pick<Required<Queue>, 'messages' | 'messages_ready' | 'messages_unacknowledged'> & {type: string}

const members = ['name', 'type', 'messages', 'messages_ready', 'messages_unacknowledged']

/** @throws ToolError (65) if the queue does not exist */
export async function count(http: Http, {vhost, name}: Place): Promise<Count> {
  const queue = await queues.find(http, vhost, name, members)
  if (!queue) throw queues.missing(vhost, name)
  const {type, messages = 0, messages_ready = messages, messages_unacknowledged = 0} = queue
  return {type, messages, messages_ready, messages_unacknowledged}
}

/** Quorum queues tell their numbers every 5 seconds. */
const ageMs = 5500

/**
 * Counts messages. The numbers of a quorum queue are old until they change, or until they have had the time to.
 * @param isEnough ends the wait earlier
 */
export async function countNow(http: Http, place: Place, isEnough = (_: Count) => false): Promise<Count> {
  const first = await count(http, place)
  if (first.type !== 'quorum') return first
  let last = first
  for (const end = Date.now() + ageMs; Date.now() < end && !isEnough(last) && isSame(first, last); ) {
    await setTimeout(250)
    last = await count(http, place)
  }
  return last
}

/** The bytes of messages are in the statistics, and those of new messages come after this many milliseconds. */
const bytesAgeMs = 10_500

/** Adds up the bytes of the messages in a queue, once the statistics know all that are there now. */
export async function countBytes(http: Http, {vhost, name}: Place): Promise<number> {
  await setTimeout(bytesAgeMs)
  const {message_bytes: bytes = 0} = await queues.get(http, vhost, name, ['message_bytes'])
  return bytes
}

export const isSame = (one: Count, other: Count) =>
  one.messages === other.messages && one.messages_ready === other.messages_ready

/** How many messages there are to move, at most as many as wanted. */
export async function countWanted(http: Http, place: Place, wanted = Number.POSITIVE_INFINITY): Promise<number> {
  const {messages_ready: ready} = await countNow(http, place, (now) => now.messages_ready >= wanted)
  return Math.min(wanted, ready)
}
