import type {ReceivedMessage} from '../../../client/api/messages/index.js'
import {getProperties} from '../../../client/api/messages/losses.js'
import {isSameJson, type Json, type JsonObject} from '../../../lib/json.js'

/** Selects the messages in which every named header has one of its values. */
export type HeaderFilter = ReadonlyMap<string, readonly Json[]>

/**
 * Returns the arguments with which a binding of a headers exchange matches all of these headers. With `x-match: all`, the
 * broker would ignore those that start with `x-`. Requires RabbitMQ 3.10.
 *
 * @see https://www.rabbitmq.com/tutorials/amqp-concepts#exchange-headers
 */
export const toMatchArguments = (headers: JsonObject): JsonObject => ({...headers, 'x-match': 'all-with-x'})

/** Lists every combination of header values that a filter selects. */
export function listCombinations(filter: HeaderFilter): JsonObject[] {
  let combinations: JsonObject[] = [{}]
  for (const [name, values] of filter)
    combinations = combinations.flatMap((headers) => values.map((value) => ({...headers, [name]: value})))
  return combinations
}

/** Returns the messages that a filter selects, or all if there is none. */
export const selectMessages = (messages: readonly ReceivedMessage[], filter: HeaderFilter = new Map()) =>
  messages.filter((message) => {
    const {headers = {}} = getProperties(message)
    return [...filter].every(([name, values]) => values.some((value) => isSameJson(headers[name], value)))
  })

/** What a destination is checked for in advance. The real volume is known once the selected messages are staged. */
export const smallestSelection = {messages: 1, bytes: 0}
