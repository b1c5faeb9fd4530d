import * as bindings from '../../../client/api/bindings/index.js'
import {fetchRouting} from '../../../client/api/bindings/topology.js'
import * as exchanges from '../../../client/api/exchanges/index.js'
import * as queues from '../../../client/api/queues/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import {groupBy} from '../../../lib/collections.js'
import {InvalidName, ignoreError} from '../../../lib/errors.js'
import {mapConcurrently} from '../../../lib/parallel.js'
import {shellQuote} from '../../../lib/shell_quote.js'
import {type Messages, toBoundMessages} from '../../../model/binding_match.js'
import type {VhostState} from '../../../model/vhost_state.js'
import type {ResourceRef} from '../../state/counts.js'
import {type HeaderFilter, selectMessages} from './header_filter.js'
import {maxPeekedMessages, peekAll} from './peek_all.js'

interface KeyedMove {
  source: ResourceRef & {type: string}
  total: number
  filter?: HeaderFilter | undefined
  /** The routing key that replaces those of the moved messages. */
  routingKey?: string | undefined
}

/** A queue and its dead-letter exchange, which may route or drop a dead letter depending on its routing key. */
interface KeyedRoute {
  queue: string
  exchange: string
  targets: ReadonlySet<string>
  isRouted: (messages: Messages) => Promise<boolean>
  /**
   * Whether a named dead-letter exchange routes the name of `queue`, which then probably expects messages from the
   * default exchange.
   */
  isKeyedByName: boolean
}

/**
 * Warns if the dead-letter exchange of the destination may have no route for the routing key of a moved message. Skips a
 * queue with a `dead-letter-routing-key`.
 *
 * @see https://www.rabbitmq.com/docs/dlx#routing
 */
export async function warnOfUnroutableDeadLetters(
  client: HttpClient,
  state: VhostState,
  queue: string,
  move: KeyedMove,
): Promise<void> {
  const route = await fetchKeyedRoute(client, state, queue)
  if (!route) return
  const {source} = move
  const {known, bound} = await fetchSourceKeys(client, move)
  // The messages in the destination's own dead-letter queue have probably taken this route before.
  const isDeadLetterQueue = source.vhost === state.facts.vhost && route.targets.has(source.name)
  const direct = bound?.length === 0 || route.isKeyedByName ? [{routingKey: source.name}] : []
  const inferred = bound && !isDeadLetterQueue ? [...bound, ...direct] : []
  for (const messages of [...known, ...inferred])
    if (!(await route.isRouted(messages))) return client.warn(describeMissingRoute(route, messages))
}

function describeMissingRoute({queue, exchange, isKeyedByName}: KeyedRoute, {routingKey}: Messages): string {
  const problem =
    routingKey === undefined
      ? 'may have no route for the routing keys of the moved messages'
      : `has no route for the routing key '${routingKey}'`
  return `the dead-letter exchange '${exchange}' of '${queue}' ${problem}, so such messages are lost if they are rejected or expire. To give them a key that it routes, use --routing-key${isKeyedByName ? ` ${shellQuote(queue)}` : ''}.`
}

async function fetchKeyedRoute(client: HttpClient, state: VhostState, queue: string): Promise<KeyedRoute | undefined> {
  const {vhost} = state.facts
  const {deadLetterExchange: exchange, deadLetterKey} = state.retention(queue)
  if (exchange === undefined || deadLetterKey !== undefined) return undefined
  const routing = await fetchRouting(client, vhost, exchange)
  const types = routing.findReachableExchanges(exchange).map((name) => routing.findExchange(name)?.type)
  if (exchange !== '' && !types.includes('direct') && !types.includes('topic')) return undefined
  const isRouted = async (messages: Messages) => {
    if (exchange !== '') return routing.reachesQueue(exchange, messages) === 'certainly'
    return (await queues.exists(client, vhost, messages.routingKey ?? '').catch(ignoreError(InvalidName))) === true
  }
  const isKeyedByName = exchange !== '' && (await isRouted({routingKey: queue}))
  return {queue, exchange, targets: routing.findReachableQueues(exchange), isRouted, isKeyedByName}
}

/**
 * @returns the routing keys of the moved messages (`known`). If some messages could not be read, `bound` has the
 *   binding keys of the source as a guess.
 */
async function fetchSourceKeys(
  client: HttpClient,
  {source, total, filter, routingKey}: KeyedMove,
): Promise<{known: Messages[]; bound?: Messages[]}> {
  if (routingKey !== undefined) return {known: [{routingKey}]}
  const peeked = await peekAll(client, source, Math.min(total, maxPeekedMessages))
  const keys = new Set(selectMessages(peeked ?? [], filter).map((message) => message.routing_key))
  const known = [...keys].map((key) => ({routingKey: key}))
  return peeked && total <= maxPeekedMessages ? {known} : {known, bound: await listBoundMessages(client, source)}
}

async function listBoundMessages(client: HttpClient, source: ResourceRef): Promise<Messages[]> {
  const attached = await bindings.listAttached(client, {...source, kind: 'queue'})
  const byExchange = groupBy(attached, (binding) => binding.source)
  const bound = await mapConcurrently(byExchange, async ([name, group]) => {
    const exchange = await exchanges.find(client, source.vhost, name).catch(ignoreError(InvalidName))
    return group.map(({routing_key: key}) => toBoundMessages(exchange?.type, key))
  })
  return bound.flat()
}
