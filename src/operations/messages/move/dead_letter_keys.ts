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
import {listLastingNames} from '../../../model/lasting_exchanges.js'
import type {VhostState} from '../../../model/vhost_state.js'
import type {ResourceRef} from '../../state/counts.js'
import {dataLossError} from './errors.js'
import {selectMessages} from './header_filter.js'
import type {MoveRequest} from './request.js'
import {refuseUnread, type Sample} from './sample.js'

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
 * Checks that the dead-letter exchange of the destination routes the keys of the moved messages, unless the queue has a
 * `dead-letter-routing-key`. The keys of messages beyond the sample are inferred from the bindings of the source.
 *
 * @throws ToolError (2) if it may not
 * @see https://www.rabbitmq.com/docs/dlx#routing
 */
export async function assertDeadLettersRouted(
  client: HttpClient,
  state: VhostState,
  queue: string,
  {source, backlog, filter, routingKey}: MoveRequest,
): Promise<void> {
  const route = await fetchKeyedRoute(client, state, queue)
  if (!route) return
  const sample = routingKey === undefined ? await backlog.fetchSample() : undefined
  const keys = sample ? selectMessages(sample.messages, filter).map((each) => each.routing_key) : [routingKey]
  for (const key of new Set(keys))
    if (!(await route.isRouted({routingKey: key}))) throw dataLossError(describeLoss(route, 'would', key))

  // The messages in the destination's own dead-letter queue have probably taken this route before.
  const isDeadLetterQueue = source.vhost === state.facts.vhost && route.targets.has(source.name)
  if (!sample || sample.isComplete || isDeadLetterQueue) return
  for (const messages of await inferKeys(client, source, route, sample))
    if (!(await route.isRouted(messages)))
      return refuseUnread(client, sample, describeLoss(route, 'may', messages.routingKey))
}

async function inferKeys(client: HttpClient, source: ResourceRef, route: KeyedRoute, sample: Sample) {
  const bound = await listBoundMessages(client, source)
  // No binding shows the messages from the default exchange, so they are assumed only if none could be read.
  const assumesName = sample.messages.length === 0 && (bound.length === 0 || route.isKeyedByName)
  return assumesName ? [...bound, {routingKey: source.name}] : bound
}

function describeLoss({queue, exchange, isKeyedByName}: KeyedRoute, verb: 'would' | 'may', key?: string): string {
  const router = exchange === '' ? 'the default exchange' : `'${exchange}'`
  const keys = key === undefined ? `every key that they can have` : `the key '${key}'`
  const cure = isKeyedByName ? shellQuote(queue) : 'with a key that it routes'
  return `'${queue}' ${verb} lose rejected or expired messages, because ${router} does not route ${keys}. Add --routing-key ${cure}`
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

/** Skips the lasting exchange, whose binding says nothing about the keys of the messages that were moved to the queue. */
async function listBoundMessages(client: HttpClient, source: ResourceRef): Promise<Messages[]> {
  const attached = await bindings.listAttached(client, {...source, kind: 'queue'})
  const own = attached.filter((binding) => !listLastingNames(source.name).includes(binding.source))
  const bound = await mapConcurrently(
    groupBy(own, (binding) => binding.source),
    async ([name, group]) => {
      const exchange = await exchanges.find(client, source.vhost, name).catch(ignoreError(InvalidName))
      return group.map(({routing_key: key}) => toBoundMessages(exchange?.type, key))
    },
  )
  return bound.flat()
}
