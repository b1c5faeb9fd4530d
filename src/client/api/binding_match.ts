import {type JsonObject, toCanonicalJson} from '../../lib/json.js'
import type {Binding} from './bindings.js'
import {includesPattern, matchesKey, overlapsPattern, toWords} from './topics.js'

/** Whether something happens to all of the messages in question, to some of them at most, or to none. */
export type Certainty = 'certainly' | 'possibly' | 'never'

/** What is known about some messages. `{}` stands for any message. `CC` and `BCC` headers are not considered. */
export interface Messages {
  routingKey?: string | undefined
  /** A topic pattern that their routing keys match, if there is no single `routingKey`. */
  keyPattern?: string
  /** All their headers. */
  headers?: JsonObject
}

/** Exchange types that route each message to every binding. */
const broadcastTypes = ['fanout', 'x-recent-history']

/** Exchange types that route each message to exactly one of their bindings. */
export const singleTargetTypes = ['x-consistent-hash', 'x-modulus-hash', 'x-random']

/** Whether `matchBinding` knows the rules of an exchange type. */
export const isModelledType = (type: string): boolean =>
  ['direct', 'topic', 'headers', ...broadcastTypes].includes(type)

/** Returns the messages that a binding key lets through an exchange of this type. */
export function toBoundMessages(type: string | undefined, key: string): Messages {
  if (type !== 'direct' && type !== 'topic') return {}
  const hasWildcard = type === 'topic' && toWords(key).some((word) => word === '*' || word === '#')
  return hasWildcard ? {keyPattern: key} : {routingKey: key}
}

/**
 * Returns whether a binding of an exchange of this type matches messages. For an unknown type it possibly does.
 *
 * @see https://www.rabbitmq.com/docs/exchanges
 */
export function matchBinding(
  type: string,
  {routing_key: bindingKey, arguments: args}: Pick<Binding, 'routing_key' | 'arguments'>,
  messages: Messages,
): Certainty {
  if (type === 'direct') return matchDirect(bindingKey, messages)
  if (type === 'topic') return matchTopic(bindingKey, messages)
  if (type === 'headers') return matchHeaders(args, messages)
  return broadcastTypes.includes(type) ? 'certainly' : 'possibly'
}

const toCertainty = (isMatch: boolean): Certainty => (isMatch ? 'certainly' : 'never')

function matchDirect(bindingKey: string, {routingKey, keyPattern = '#'}: Messages): Certainty {
  if (routingKey !== undefined) return toCertainty(routingKey === bindingKey)
  return matchesKey(toWords(keyPattern), toWords(bindingKey)) ? 'possibly' : 'never'
}

function matchTopic(bindingKey: string, {routingKey, keyPattern = '#'}: Messages): Certainty {
  const pattern = toWords(bindingKey)
  if (routingKey !== undefined) return toCertainty(matchesKey(pattern, toWords(routingKey)))
  if (includesPattern(pattern, toWords(keyPattern))) return 'certainly'
  return overlapsPattern(pattern, toWords(keyPattern)) ? 'possibly' : 'never'
}

function matchHeaders({'x-match': mode = 'all', ...args}: JsonObject, {headers}: Messages): Certainty {
  const needsAll = String(mode).startsWith('all')
  const conditions = Object.entries(args).filter(([name]) => String(mode).endsWith('-with-x') || !name.startsWith('x-'))
  if (conditions.length === 0) return toCertainty(needsAll)
  if (!headers) return 'possibly'
  const results = conditions.map(([name, value]) => {
    const header = headers[name]
    return header !== undefined && toCanonicalJson(header) === toCanonicalJson(value)
  })
  return toCertainty(needsAll ? results.every(Boolean) : results.some(Boolean))
}
