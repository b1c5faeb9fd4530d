import * as bindings from '../../../client/api/bindings.js'
import {ifThere, QueueNotFound} from '../../../client/api/broker_errors.js'
import * as exchanges from '../../../client/api/exchanges.js'
import type {Queue} from '../../../client/api/queue.js'
import * as queues from '../../../client/api/queues.js'
import {Routing} from '../../../client/api/routing.js'
import * as session from '../../../client/api/session.js'
import {assertAvailable} from '../../../client/api/unavailable_queues.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import {findKeepers, isLimited, type Keeper, mayBeTooLarge, roomInAll, whyLost} from './capacity.js'
import {countBytes, countIfKnown, type Place} from './counts.js'
import {findSourceNodes, isExposed} from './node_failures.js'
import {Route} from './route.js'

const members = ['name', 'type', 'auto_delete', 'arguments', 'messages', 'consumers', 'message_stats']

/** A queue that messages are taken from. */
export interface Source extends Place {
  type: string
  /**
   * Whether messages may be lost that a shovel takes too much and puts back: a quorum queue counts that as a delivery, and
   * drops what was delivered too often.
   */
  isFragile: boolean
  /** How often each message can at least be put back before the queue drops it. Infinity without a delivery limit. */
  returnsLeft: number
}

/** @throws ToolError (65) if the queue does not exist; QueueUnavailable */
async function find(client: HttpClient, {vhost, name}: Place): Promise<Queue> {
  session.expectOneLine(name)
  await assertAvailable(client, vhost, [name])
  return queues.get(client, vhost, name, members).catch(async (error) => {
    throw error instanceof QueueNotFound ? await queues.missingHere(client, vhost, name) : error
  })
}

/**
 * Checks a queue that gives messages.
 * @throws ToolError (65) if it does not exist, (69) for a stream and for a queue that ends with the shovel
 */
export async function sourceOf(client: HttpClient, place: Place): Promise<Source> {
  const queue = await find(client, place)
  const {type, auto_delete: endsWithConsumer} = queue
  if (type === 'stream')
    throw new ToolError(
      `'${place.name}' is a stream: its messages can be read again and again, but not moved.`,
      'unavailable',
    )
  if (endsWithConsumer)
    throw new ToolError(
      `'${place.name}' is an auto-delete queue: it would end with the move, and lose the messages that are left.`,
      'unavailable',
    )
  const returnsLeft = type === 'quorum' ? await countReturnsLeft(client, place.vhost, queue) : Number.POSITIVE_INFINITY
  return {...place, type, isFragile: returnsLeft <= 0, returnsLeft}
}

/** The statistics count redeliveries for the whole queue, so all may have been of one message. */
async function countReturnsLeft(client: HttpClient, vhost: string, queue: Queue): Promise<number> {
  const [{keeps}] = (await findKeepers(client, vhost, [queue])) as [Keeper]
  return keeps.limit('delivery-limit') - (queue.message_stats?.redeliver ?? 0)
}

/** Where messages go. */
export interface Destination {
  name: string
  route: Route
  /** Missing if the messages go to an exchange. */
  queue?: Place
  /** The names of all queues that may get messages. */
  receivers: readonly string[]
  /** How many messages it takes now. */
  room: () => Promise<number>
  /** Whether messages may come back, because a queue refuses them or no binding matches. */
  mayReturn: boolean
}

/**
 * Checks a queue that gets messages, and opens the way to it.
 * @param total how many are to come
 * @throws ToolError (65) if it does not exist, (2) if messages would be lost
 */
export async function openQueue(
  client: HttpClient,
  place: Place,
  source: Source,
  total: number,
  isLossAllowed: boolean,
): Promise<Destination> {
  const {vhost, name} = place
  const queue = await find(client, place)
  const [keeper] = (await findKeepers(client, vhost, [queue])) as [Keeper]
  if (!isLossAllowed) await expectRoom(client, keeper, queue, source, total)
  return {
    name,
    queue: place,
    receivers: [name],
    room: () => roomInAll(client, [keeper]),
    mayReturn: !keeper.keeps.dropsOldest,
    route: await Route.toQueue(client, source, place),
  }
}

/** @throws ToolError (2) if a queue would lose messages that come to it, or the source those that it refuses */
async function expectRoom(
  client: HttpClient,
  keeper: Keeper,
  queue: Queue,
  source: Source,
  total: number,
): Promise<void> {
  if (!isLimited(keeper)) return
  const messages = await countIfKnown(client, keeper)
  const coming = {messages: total, bytes: () => countBytes(client, source)}
  const present = {messages, bytes: () => countBytes(client, keeper), isIdle: !queue.consumers}
  const reason = await whyLost(client, keeper, coming, present)
  if (reason !== undefined) throw lossError(reason)
  if (source.type === 'quorum' && !keeper.keeps.dropsOldest && (await mayBeTooLarge(keeper.keeps, coming, present)))
    throw lossError(
      `'${queue.name}' has no room for all messages, and the quorum queue '${source.name}' drops those that were refused too often`,
    )
}

const lossError = (reason: string) =>
  new ToolError(`nothing was moved: ${reason}. To move them all the same, add --allow-data-loss.`, 'differs')

/**
 * @throws ToolError (2) if the source would drop messages that come back. A shovel holds more messages than it is to move, and gives the
 * others back.
 */
export function expectNoReturns({name, isFragile}: Source, {mayReturn}: Destination): void {
  if (isFragile && mayReturn)
    throw lossError(`some messages may come back, and '${name}' drops them, since it has delivered them too often`)
}

/** A route cannot guard the queues behind somebody else's exchange. @throws ToolError (2) if one of them needs it */
async function assertNotExposed(
  client: HttpClient,
  source: Source,
  vhost: string,
  names: Iterable<string>,
): Promise<void> {
  const nodes = await findSourceNodes(client, source)
  for (const name of names)
    if (await ifThere(isExposed(client, {vhost, name}, nodes)))
      throw lossError(`before 3.13, RabbitMQ drops the messages for '${name}' if its node stops during the move`)
}

/** Of these types a copy routes as the original does. */
const copied = ['direct', 'fanout', 'topic', 'headers']

/**
 * Checks an exchange that gets messages, and opens the way to it. Messages that it would drop, because no binding matches,
 * stay in the source.
 *
 * @param total how many are to come
 * @throws ToolError (65) if it does not exist, (69) if it has no bindings, (2) if it or a queue behind it may drop messages
 */
export async function openExchange(
  client: HttpClient,
  place: Place,
  source: Source,
  total: number,
  isLossAllowed: boolean,
): Promise<Destination> {
  const {vhost, name} = place
  const exchange = await exchanges.find(client, vhost, name)
  if (!exchange) throw new ToolError(`there is no exchange '${name}' in vhost '${vhost}'.`, 'dataError')
  const own = (
    await bindings.list(client, vhost, ['source', 'destination', 'destination_type', 'routing_key', 'arguments'])
  ).filter((binding) => binding.source === name)
  const alternate = await exchanges.alternateOf(client, vhost, exchange)
  const routing = await Routing.read(client, vhost)
  const behind = new Set([name, alternate ?? name].flatMap((each) => [...routing.queuesBehind(each)]))
  await assertAvailable(client, vhost, [...behind])
  if (own.length === 0 && alternate === undefined)
    throw new ToolError(
      `exchange '${name}' has no bindings and would drop all messages: bind a queue to it with declare_binding.`,
      'unavailable',
    )
  const reached = (
    await queues.list(client, vhost, ['name', 'type', 'auto_delete', 'exclusive', 'arguments', 'consumers'])
  ).filter((queue) => behind.has(queue.name))
  const keepers = await findKeepers(client, vhost, reached)
  if (!isLossAllowed)
    await Promise.all(keepers.map((keeper, at) => expectRoom(client, keeper, reached[at] as Queue, source, total)))
  const route = new Route(client, source, vhost)
  const mayRefuse = keepers.some(({keeps}) => !keeps.dropsOldest)
  const destination = {
    name,
    route,
    receivers: [...behind],
    room: () => roomInAll(client, keepers),
    mayReturn: mayRefuse,
  }
  const passesOn = own.every(({destination: to, destination_type: type}) => type === 'queue' || routing.passesAll(to))
  const isCaught = alternate !== undefined && routing.passesAll(alternate) && passesOn
  // The last subscriber may go in the middle, and its queue with it.
  const isKept = routing.passesAll(name) && reached.some(({auto_delete, exclusive}) => !auto_delete && !exclusive)
  if (isCaught || isKept || isLossAllowed) {
    if (!isLossAllowed) await assertNotExposed(client, source, vhost, behind)
    await route.open(async () => route.bind(await route.add('fanout'), {name, type: 'exchange'}))
    return destination
  }
  if (vhost !== source.vhost || !copied.includes(exchange.type) || !passesOn)
    throw lossError(`exchange '${name}' drops messages that none of its bindings matches`)
  const indirect = own.flatMap(({destination: to, destination_type: type}) =>
    type === 'queue' ? [] : [...routing.queuesBehind(to)],
  )
  await assertNotExposed(client, source, vhost, indirect)
  await route.open(async () => {
    const rest = await route.add('fanout', {part: 'rest'})
    await route.bind(rest, {name: source.name, type: 'queue'})
    const copy = await route.add(exchange.type, {rest})
    for (const {destination: to, destination_type: type, routing_key: key, arguments: match} of own)
      await route.bind(copy, {name: to, type}, key, match)
  })
  return {...destination, mayReturn: true}
}
