import {parseUri} from '../../lib/amqp_uri.ts'
import {isObject, type Json} from '../../lib/json.ts'
import {type Messages, toBoundMessages} from '../../model/binding_match.ts'
import {findArrivalRisks} from '../../model/risks/arrivals.ts'
import {isExempt} from '../../model/risks/exemptions.ts'
import {type Risk, toRisk} from '../../model/risks/risk.ts'
import {findLostRoute, toOutlet} from '../../model/risks/routes.ts'
import {unknownVolume, type VhostState} from '../../model/vhost_state.ts'
import type {Needs} from './load.ts'

/** The runtime parameter of a dynamic shovel. */
type Shovel = {vhost?: Json; name?: Json; value?: Json}

/** Loads the state that a shovel will find when it starts, including any planned changes. */
type Loader = (vhost: string, needs: Needs) => Promise<VhostState>

/** The source or the destination of a shovel. */
export interface End {
  /** Where each URI leads. `address` is '' for this cluster: the URI has no host, or the protocol `local` ignores it. */
  locations: {address: string; vhost: string}[]
  /** The virtual host of a URI that leads to this cluster, such as `amqp:///orders`. Other URIs may lead to another cluster. */
  localVhost: string | undefined
  queue: string | undefined
  exchange: string | undefined
  key: string | undefined
  /** The shovel's `src-address` or `dest-address`, which AMQP 1.0 uses instead of a queue or an exchange. */
  address: string | undefined
}

/** Reads the source or the destination from a shovel's runtime parameter. */
export function toEnd(shovel: Shovel, side: 'src' | 'dest'): End {
  const value = isObject(shovel.value) ? shovel.value : {}
  const uris = [value[`${side}-uri`]].flat().flatMap((uri) => parseUri(String(uri)) ?? [])
  const isLocal = value[`${side}-protocol`] === 'local'
  const locations = uris.map(({address, vhost}) => ({address: isLocal ? '' : address, vhost: vhost || '/'}))
  return {
    locations,
    localVhost: locations.find(({address}) => address === '')?.vhost,
    queue: value[`${side}-queue`]?.toString(),
    exchange: value[`${side}-exchange`]?.toString(),
    key: value[`${side}-exchange-key`]?.toString(),
    address: value[`${side}-address`]?.toString(),
  }
}

/** Returns what is known about the routing keys with which a shovel publishes to its destination exchange. */
export async function findForwardedMessages(load: Loader, shovel: Shovel): Promise<Messages> {
  const {key: routingKey} = toEnd(shovel, 'dest')
  const {localVhost, exchange, key = ''} = toEnd(shovel, 'src')
  if (routingKey !== undefined || localVhost === undefined || exchange === undefined) return {routingKey}
  const {routing} = await load(localVhost, {exchanges: [exchange]})
  return toBoundMessages(routing.findExchange(exchange)?.type, key)
}

/**
 * Finds the risks at a shovel's destination, and the queues that may get its messages; none if its URI has a host.
 * Confirms do not help: the broker also confirms a message that is unroutable, expires, or displaces another.
 *
 * @param findDefaultType returns the default queue type at the destination; needed only if its queue may be missing
 */
export async function findDestinationRisks(
  load: Loader,
  shovel: Shovel,
  findDefaultType?: () => Promise<unknown>,
): Promise<{risks: Risk[]; receivers: string[]}> {
  const {localVhost: vhost, queue, exchange = ''} = toEnd(shovel, 'dest')
  if (vhost === undefined) return {risks: [], receivers: []}
  const messages = queue === undefined ? await findForwardedMessages(load, shovel) : {routingKey: queue}
  const queues = exchange === '' && messages.routingKey ? [messages.routingKey] : []
  const loaded = await load(vhost, {queues, exchanges: [exchange]})
  const declared = queue && !loaded.findQueue(queue) && toDeclaredQueue(shovel, queue, await findDefaultType?.())
  const state = declared ? loaded.withChanges({declaredQueues: [declared]}) : loaded
  const receivers = state.findReceivers(exchange, messages)
  const routed = state.routing.reachesQueue(exchange, messages, (name) => receivers.includes(name))
  const detail = `${routed === 'never' ? 'would drop all' : 'may drop some'} messages as unroutable (see describe_exchange)`
  const unroutable = toRisk({kind: 'exchange', vhost, name: exchange}, {cause: 'shovel', detail})
  const incoming = {...unknownVolume, ifRejected: (await keepsRejected(load, shovel)) ? 'retried' : 'dropped'} as const
  const risks = receivers
    .flatMap((name) => findArrivalRisks(state, name, incoming))
    .filter((risk) => !isExempt('move', risk))
    .map((risk) => (risk.cause === 'rejection' ? {...risk, detail: rejectionDetail} : risk))
  return {risks: routed === 'certainly' ? risks : [unroutable, ...risks], receivers}
}

/** Predicts the definition with which a shovel declares its destination queue if that queue does not exist. */
function toDeclaredQueue({value}: Shovel, name: string, defaultType: unknown) {
  const args = isObject(value) && isObject(value['dest-queue-args']) ? value['dest-queue-args'] : {}
  const requestedType = args['x-queue-type'] ?? defaultType
  const type = requestedType === 'quorum' || requestedType === 'stream' ? requestedType : 'classic'
  return {name, type, durable: true, auto_delete: false, arguments: args}
}

const rejectionDetail =
  'rejects messages when it is full, and they are dropped unless the ack mode is on-confirm and the source has no delivery limit'

/** Whether a rejected message stays in the source. One that may be on another cluster is assumed to have no limit. */
async function keepsRejected(load: Loader, shovel: Shovel): Promise<boolean> {
  if (isObject(shovel.value) && (shovel.value['ack-mode'] ?? 'on-confirm') !== 'on-confirm') return false
  const {localVhost, queue} = toEnd(shovel, 'src')
  if (localVhost === undefined || queue === undefined) return true
  const state = await load(localVhost, {queues: [queue]})
  const retentions = state.findQueue(queue) ? state.possibleRetentions(queue) : []
  return !retentions.some((each) => Number.isFinite(each.limit('delivery-limit')))
}

/** Returns the risk of stopping a shovel from an exchange: its exclusive queue is deleted with its messages. */
export function findBufferRisks(shovel: Shovel): Risk[] {
  const {localVhost: vhost = String(shovel.vhost), exchange: name} = toEnd(shovel, 'src')
  return name === undefined ? [] : [toRisk({kind: 'exchange', vhost, name}, {cause: 'shovel', when: 'now'})]
}

/**
 * Finds the ends of a shovel that a change to a virtual host deletes, or cuts off from their queues. The shovel notices
 * neither an unroutable message nor the loss of its binding to a source exchange (seen on 4.2.5).
 *
 * @param before the whole virtual host
 */
export async function findBrokenEnds(before: VhostState, after: VhostState, shovel: Shovel): Promise<Risk[]> {
  const {vhost} = before.facts
  const source = toEnd(shovel, 'src')
  // Without a destination of its own, a shovel publishes to the exchange that a message came from.
  const {exchange = source.exchange ?? '', queue, key, ...fields} = toEnd(shovel, 'dest')
  const destination = {...fields, exchange, queue, key}
  const isDeleted = ({queue, exchange = ''}: End) => {
    const find = (state: VhostState) => (queue ? state.findQueue(queue) : state.routing.findExchange(exchange))
    return find(before) !== undefined && find(after) === undefined
  }
  const messages =
    source.localVhost === vhost ? await findForwardedMessages(async () => before, shovel) : {routingKey: key}
  const losesRoute = () => !queue && findLostRoute(toOutlet(before, exchange), toOutlet(after, exchange), [messages])
  const broken = [source, destination].filter(
    (end) => end.localVhost === vhost && (isDeleted(end) || (end === destination && losesRoute())),
  )
  return broken.map((end) => {
    const object = {kind: end.queue ? 'queue' : 'exchange', vhost, name: end.queue ?? end.exchange ?? ''} as const
    const role = `is the ${end === source ? 'source' : 'destination'} of the shovel '${shovel.name}'`
    const detail = isDeleted(end) ? role : `${role}, and loses a route for its messages`
    return toRisk(object, {cause: 'shovel-route', detail})
  })
}
