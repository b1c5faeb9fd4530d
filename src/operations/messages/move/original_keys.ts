import type {ShownMessage} from '../../../client/api/messages/index.ts'
import {getProperties} from '../../../client/api/messages/losses.ts'
import {readDeaths} from '../../../model/deaths.ts'
import type {VhostState} from '../../../model/vhost_state.ts'
import type {Origins} from './origins.ts'
import type {Sample} from './sample.ts'

/** The routing key with which messages return to their origin: a key for all, the key that each has, or `unknown`. */
export type KeyChoice = {routingKey: string} | 'unchanged' | 'unknown'

/**
 * Finds the routing key that the messages of the origin `queue` had before its `dead-letter-routing-key` replaced it. A
 * shovel can set only one key for all its messages, so the result is `unknown` unless they all had the same.
 *
 * @param sample the selected messages that were read, of any origin
 */
export function chooseKey(
  state: VhostState,
  origins: Origins,
  queue: string,
  sample?: Pick<Sample, 'messages' | 'isComplete'>,
): KeyChoice {
  const own = sample?.messages.filter((each) => origins.find(getProperties(each).headers ?? {})?.queue === queue) ?? []
  const keys = new Set<string | undefined>(own.map((message) => readOriginalKey(message, queue)))
  const isReplaced = own.some((message) => readOriginalKey(message, queue) !== message.routing_key)
  if (!isReplaced && (sample?.isComplete || !replacesKey(state, origins, queue))) return 'unchanged'
  if (!sample?.isComplete) for (const key of listBoundKeys(state, queue)) keys.add(key)
  const [routingKey] = keys
  return keys.size === 1 && routingKey !== undefined ? {routingKey} : 'unknown'
}

const replacesKey = (state: VhostState, origins: Origins, queue: string): boolean =>
  origins.deadLettersHere(queue) && state.possibleRetentions(queue).some((each) => each.deadLetterKey !== undefined)

/** `undefined` stands for a binding that matches several keys. Only the default exchange leads to a queue without bindings. */
function listBoundKeys(state: VhostState, queue: string): (string | undefined)[] {
  const bound = state.routing.listBoundMessages(queue)
  return bound.length > 0 ? bound.map(({routingKey}) => routingKey) : [queue]
}

/** Spring republishes a failed message itself, and records its key in a header of its own. */
export function readOriginalKey(message: ShownMessage, queue: string): string {
  const {headers = {}} = getProperties(message)
  const key = headers['x-original-routingKey']
  if (typeof key === 'string') return key
  return readDeaths(headers).find((death) => death.queue === queue)?.['routing-keys'][0] ?? message.routing_key
}
