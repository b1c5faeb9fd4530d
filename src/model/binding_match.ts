import {isSameJson, type JsonObject} from '../lib/json.ts'
import {includesPattern, matchesKey, overlapsPattern, toWords, type Words} from './topics.ts'
import type {Binding} from './topology.ts'

/** Whether an outcome, such as matching a binding, holds for all of a set of messages, possibly for some, or for none. */
export type Certainty = 'certainly' | 'possibly' | 'never'

/** What is known of a set of messages; `{}` stands for any. `CC` and `BCC` headers are not considered. */
export interface Messages {
  routingKey?: string | undefined
  /** A topic pattern that the routing keys of the messages match, if there is no single `routingKey`. */
  keyPattern?: string
  /** The complete headers of the messages, if known. */
  headers?: JsonObject
}

/** Exchange types that route each message to every binding. */
const broadcastTypes = ['fanout', 'x-recent-history']

/** Exchange types that route each message to exactly one of their bindings. */
export const singleTargetTypes = ['x-consistent-hash', 'x-modulus-hash', 'x-random']

/** Whether `matchBinding` knows the rules of an exchange type. */
export const isModelledType = (type: string): boolean =>
  ['direct', 'topic', 'headers', ...broadcastTypes].includes(type)

/**
 * Describes the messages that a binding key matches: `{routingKey: 'a.b'}` for a literal key, or `{keyPattern: 'a.*'}`
 * for a topic key with wildcards. If the exchange `type` is neither direct nor topic, returns `{}` (any message).
 */
export function toBoundMessages(type: string | undefined, key: string): Messages {
  if (type !== 'direct' && type !== 'topic') return {}
  const hasWildcard = type === 'topic' && toWords(key).some((word) => word === '*' || word === '#')
  return hasWildcard ? {keyPattern: key} : {routingKey: key}
}

/** Creates a limit on the word pairs to compare in long topic keys, so that they cannot make an analysis slow. */
export const createTopicBudget = () => ({pairs: 2_000_000})

type TopicBudget = ReturnType<typeof createTopicBudget>

/** Returns whether the budget covers the comparison. Short keys are free. */
function tryCharge(budget: TopicBudget, left: Words, right: Words): boolean {
  const pairs = (left.length + 1) * (right.length + 1)
  if (pairs <= 200) return true
  budget.pairs -= pairs
  return budget.pairs >= 0
}

/**
 * Returns whether a binding matches all of `messages`, possibly some, or none. The result is also `possibly` if rmqctl
 * does not know the rules of the exchange type, or if `budget` is used up.
 *
 * @see https://www.rabbitmq.com/docs/exchanges
 */
export function matchBinding(
  type: string,
  {routing_key: bindingKey, arguments: args}: Pick<Binding, 'routing_key' | 'arguments'>,
  messages: Messages,
  budget = createTopicBudget(),
): Certainty {
  if (type === 'direct') return matchDirect(bindingKey, messages, budget)
  if (type === 'topic') return matchTopic(bindingKey, messages, budget)
  if (type === 'headers') return matchHeaders(args, messages)
  return broadcastTypes.includes(type) ? 'certainly' : 'possibly'
}

const toCertainty = (isMatch: boolean): Certainty => (isMatch ? 'certainly' : 'never')

function matchDirect(bindingKey: string, {routingKey, keyPattern = '#'}: Messages, budget: TopicBudget): Certainty {
  if (routingKey !== undefined) return toCertainty(routingKey === bindingKey)
  const [pattern, key] = [toWords(keyPattern), toWords(bindingKey)]
  return !tryCharge(budget, pattern, key) || matchesKey(pattern, key) ? 'possibly' : 'never'
}

function matchTopic(bindingKey: string, {routingKey, keyPattern = '#'}: Messages, budget: TopicBudget): Certainty {
  const [pattern, words] = [toWords(bindingKey), toWords(routingKey ?? keyPattern)]
  if (!tryCharge(budget, pattern, words)) return 'possibly'
  if (routingKey !== undefined) return toCertainty(matchesKey(pattern, words))
  if (includesPattern(pattern, words)) return 'certainly'
  return overlapsPattern(pattern, words) ? 'possibly' : 'never'
}

function matchHeaders({'x-match': mode = 'all', ...args}: JsonObject, {headers}: Messages): Certainty {
  const needsAll = String(mode).startsWith('all')
  const conditions = Object.entries(args).filter(([name]) => String(mode).endsWith('-with-x') || !name.startsWith('x-'))
  if (conditions.length === 0) return toCertainty(needsAll)
  if (!headers) return 'possibly'
  const results = conditions.map(([name, value]) => {
    const header = headers[name]
    // A null argument requires only that the header is present.
    return header !== undefined && (value === null || isSameJson(header, value))
  })
  return toCertainty(needsAll ? results.every(Boolean) : results.some(Boolean))
}
