import {fetchRouting} from '../../client/api/bindings/topology.js'
import * as exchanges from '../../client/api/exchanges/index.js'
import * as parameters from '../../client/api/parameters.js'
import * as queues from '../../client/api/queues/index.js'
import {assertAvailable} from '../../client/api/queues/unavailable.js'
import {parseUri} from '../../client/api/shovels.js'
import {clusterSupports} from '../../client/api/versions.js'
import type {HttpClient} from '../../client/http/client.js'
import {ToolError} from '../../lib/errors.js'
import type {JsonObject} from '../../lib/json.js'
import {type Messages, toBoundMessages} from '../../model/binding_match.js'
import {findArrivalRisks} from '../../model/risks/arrivals.js'
import {findRefusal} from '../../model/risks/exemptions.js'
import {unknownVolume} from '../../model/vhost_state.js'
import {toMap} from '../definitions/kinds/values.js'
import {loadVhost} from '../state/load.js'
import type {Link, LinkKind} from './declare.js'

/** The keys of RabbitMQ 3.6, which later versions still accept. */
const renamedKeys = {
  'prefetch-count': 'src-prefetch-count',
  'delete-after': 'src-delete-after',
  'add-forward-headers': 'dest-add-forward-headers',
}

/** @see https://www.rabbitmq.com/docs/shovel-dynamic */
export const shovel: LinkKind = {
  noun: 'shovel',
  component: 'shovel',
  plugin: 'rabbitmq_shovel',
  renamedKeys,
  defaults: {
    'ack-mode': 'on-confirm',
    'src-protocol': 'amqp091',
    'src-prefetch-count': 1000,
    'src-delete-after': 'never',
    'dest-protocol': 'amqp091',
    'dest-add-forward-headers': false,
  },

  async check(client, link, liveValue) {
    for (const side of ['src', 'dest'] as const) await assertUsable(client, toEnd(link, side), side)
    await assertNoLoop(client, link)
    const risk = await findDestinationRisk(client, link)
    if (risk || liveValue?.['src-exchange'] === undefined) return risk
    return 'the existing shovel buffers the messages of its source exchange in a temporary queue, which would be deleted'
  },
}

/** Renames the keys of a shovel for RabbitMQ 3.6, if a node runs it: `GET /api/overview` and `GET /api/nodes`. */
export async function withSupportedKeys(client: HttpClient, value: JsonObject): Promise<JsonObject> {
  if (await clusterSupports(client, 'shovelProtocols')) return value
  const oldKeys = new Map(Object.entries(renamedKeys).map(([oldKey, key]) => [key, oldKey]))
  return Object.fromEntries(Object.entries(value).map(([key, setting]) => [oldKeys.get(key) ?? key, setting]))
}

/** The source or the destination of a shovel. */
interface End {
  /** The address and virtual host of each URI. */
  locations: string[]
  /** Set only for a URI without a host. Any other may lead to another cluster, whose objects are unknown. */
  localVhost: string | undefined
  queue: string | undefined
  exchange: string | undefined
  key: string | undefined
  /** An AMQP 1.0 address. */
  address: string | undefined
}

function toEnd({value}: Link, side: 'src' | 'dest'): End {
  const uris = [value[`${side}-uri`]].flat().flatMap((uri) => parseUri(String(uri)) ?? [])
  return {
    locations: uris.map(({address, vhost}) => `${address}/${vhost}`),
    localVhost: uris.find(({address}) => address === '')?.vhost,
    queue: value[`${side}-queue`]?.toString(),
    exchange: value[`${side}-exchange`]?.toString(),
    key: value[`${side}-exchange-key`]?.toString(),
    address: value[`${side}-address`]?.toString(),
  }
}

/** The shovel would create a missing queue, so that a typo would go unnoticed. */
async function assertUsable(client: HttpClient, {localVhost: vhost, queue, exchange, key}: End, side: 'src' | 'dest') {
  if (vhost === undefined) return
  if (queue !== undefined && !(await queues.exists(client, vhost, queue)))
    throw await queues.notFoundErrorWithHint(client, vhost, queue)
  if (exchange === undefined) return
  const {internal, type} = await exchanges.get(client, vhost, exchange)
  if (side === 'src' && key === undefined && ['direct', 'topic'].includes(type))
    throw new ToolError(
      `the ${type} exchange '${exchange}' needs --src-exchange-key to select its messages.`,
      'dataError',
    )
  if (internal && side === 'dest')
    throw new ToolError(`exchange '${exchange}' is internal, so a shovel cannot publish to it.`, 'dataError')
}

/** Returns what is known about the routing keys with which a shovel publishes to its destination exchange. */
async function findForwardedMessages(client: HttpClient, link: Link): Promise<Messages> {
  const {key: routingKey} = toEnd(link, 'dest')
  const {localVhost, exchange, key = ''} = toEnd(link, 'src')
  if (routingKey !== undefined || localVhost === undefined || exchange === undefined) return {routingKey}
  const type = (await exchanges.find(client, localVhost, exchange))?.type
  return toBoundMessages(type, key)
}

/** Follows the messages through this shovel and the other dynamic shovels that the user can see. */
async function assertNoLoop(client: HttpClient, link: Link): Promise<void> {
  const others = (await parameters.list(client))
    .filter(({component, vhost, name}) => component === 'shovel' && !(vhost === link.vhost && name === link.name))
    .map((parameter) => ({...parameter, value: toMap(parameter.value)}))
  const reached = new Set([link])
  for (const current of reached) {
    const successors = await findSuccessors(client, current, [link, ...others])
    if (successors.includes(link)) {
      const path = current === link ? 'its destination' : `shovel '${current.name}'`
      throw new ToolError(`the shovel would loop: ${path} leads back to its source.`, 'dataError')
    }
    for (const successor of successors) reached.add(successor)
  }
}

/** Returns the candidates whose source may receive what a shovel publishes. */
async function findSuccessors(client: HttpClient, link: Link, candidates: readonly Link[]): Promise<Link[]> {
  const {locations, localVhost, queue, exchange, key, address} = toEnd(link, 'dest')
  const select = (isFed: (source: End) => boolean) =>
    candidates.filter((candidate) => {
      const source = toEnd(candidate, 'src')
      return source.locations.some((location) => locations.includes(location)) && isFed(source)
    })
  if (queue !== undefined) return select((source) => source.queue === queue)
  if (address !== undefined) return select((source) => source.address === address)
  if (exchange === undefined) return []
  if (localVhost === undefined)
    return select((source) => source.exchange === exchange && source.key === (key ?? toEnd(link, 'src').key))
  const [routing, messages] = await Promise.all([fetchRouting(client, localVhost), findForwardedMessages(client, link)])
  const receivers = routing.findReachableQueues(exchange, messages)
  return select((source) =>
    source.exchange === undefined
      ? receivers.has(source.queue ?? '')
      : routing.mayMatchNewBinding(exchange, messages, source.exchange, source.key ?? ''),
  )
}

/** The broker confirms a message that is unroutable, that expires, or that pushes another out of a full queue. */
async function findDestinationRisk(client: HttpClient, link: Link): Promise<string | undefined> {
  const {localVhost: vhost, queue, exchange = ''} = toEnd(link, 'dest')
  if (vhost === undefined) return undefined
  const messages = queue === undefined ? await findForwardedMessages(client, link) : {routingKey: queue}
  const queueNames = exchange === '' && messages.routingKey ? [messages.routingKey] : []
  const state = await loadVhost(client, vhost, {queues: queueNames, exchanges: [exchange]})
  const receivers = state.findReceivers(exchange, messages)
  await assertAvailable(client, vhost, receivers)
  const routed = state.routing.reachesQueue(exchange, messages, (name) => receivers.includes(name))
  if (routed !== 'certainly')
    return `exchange '${exchange}' ${routed === 'never' ? 'would drop all' : 'may drop some'} messages as unroutable (see describe_exchange)`
  const incoming = {...unknownVolume, ifRejected: 'retried'} as const
  return findRefusal(
    'move',
    receivers.flatMap((name) => findArrivalRisks(state, name, incoming)),
  )
}
