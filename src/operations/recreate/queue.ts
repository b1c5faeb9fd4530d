import {setTimeout} from 'node:timers/promises'
import * as bindings from '../../client/api/bindings.js'
import {AmqpError, ifThere, QueueNotFound} from '../../client/api/broker_errors.js'
import * as consumers from '../../client/api/consumers.js'
import * as messages from '../../client/api/messages.js'
import * as policies from '../../client/api/policies.js'
import type {Queue} from '../../client/api/queue.js'
import {isAvailable, isElecting} from '../../client/api/queue_counts.js'
import * as queues from '../../client/api/queues.js'
import {assertAvailable} from '../../client/api/unavailable_queues.js'
import type {HttpClient} from '../../client/http/client.js'
import {ToolError} from '../../lib/errors.js'
import {canonical} from '../../lib/json.js'
import {shellWord} from '../../lib/shell_quote.js'
import {findKeepers, type Keeper, noLoad, whyDropped} from '../messages/move/capacity.js'
import {count, countBytes, countNow, type Place} from '../messages/move/counts.js'
import {Route, through} from '../messages/move/route.js'
import {movePortion} from '../messages/move/shovel.js'
import {bindingsFor, passBindings} from './bindings.js'
import {endMoves} from './block_clients.js'
import {type Definition, holderOf, type Item} from './item.js'
import {removeRemains} from './orphaned_queue.js'
import {replaceOrUndo, Surplus} from './rollback.js'
import {prepareHolder} from './temporary_queue.js'

/** What the steps share. */
interface Work {
  client: HttpClient
  item: Item
  /** The queue that holds messages and bindings. */
  holder: Place
  /** Ends the wait for a broker that does not respond. */
  signal: AbortSignal | undefined
  /** Writes down what has changed in the item. */
  note: () => Promise<unknown>
}

/** How long to wait for clients to give back what they hold. */
const patienceMs = 10_000

/** A quorum queue that is younger than a second may lose everything if the broker is killed (3.10.8 to 4.3.6). */
const youngMs = 1300

/**
 * Replaces a queue, with its messages and bindings. Another queue, the holder, keeps them while the queue is away. Each step
 * can be repeated: if the program or the broker ends in the middle, another call goes on from there.
 *
 * @throws ToolError if the queue cannot be taken away, or the broker refuses the new one: then everything is as before;
 * Unfinished if the broker is away
 */
export async function replaceQueue(client: HttpClient, item: Item, more: Pick<Work, 'signal' | 'note'>): Promise<void> {
  const work = {client: client, item, holder: {vhost: item.vhost, name: holderOf(item)}, ...more}
  const isReplaced = async () => {
    const queue = await find(client, item)
    return queue !== undefined && isLike(queue, item.to)
  }
  await replaceOrUndo(item, {
    isReplaced,
    async undo() {
      // A shovel that still runs would put messages into the holder after it was found empty.
      await endMoves(client, [item])
      await endPending(work)
      await bringBack(work, item.from)
    },
    async replace() {
      await endPending(work)
      const queue = await find(client, item)
      if (queue && !isLike(queue, item.to) && !(await discardIfUnavailable(work))) await takeAway(work, queue)
      if (!item.allowsLoss && !(await isReplaced())) await expectRoom(work)
      await bringBack(work, item.to)
    },
  })
}

const find = (client: HttpClient, {vhost, name}: Place): Promise<Queue | undefined> =>
  queues.get(client, vhost, name, ['name', 'type', 'durable', 'auto_delete', 'arguments']).catch((error) => {
    if (error instanceof QueueNotFound) return undefined
    throw error
  })

/** Whether a queue is as wanted. A definition without a type takes any. */
function isLike(queue: Queue, wanted: Definition): boolean {
  const {'x-queue-type': type = queue.type, ...own} = wanted.arguments
  const {'x-queue-type': _, ...present} = queue.arguments
  const sameFlags = queue.durable === wanted.durable && queue.auto_delete === wanted.auto_delete
  return sameFlags && queue.type === type && canonical(present) === canonical(own)
}

/**
 * Deletes a queue whose messages cannot be moved, if that is allowed. The journal keeps its bindings.
 * @returns whether it was deleted
 */
async function discardIfUnavailable({client, item, note}: Work): Promise<boolean> {
  const queue = item.discardsIfUnavailable ? await queues.findCounted(client, item.vhost, item.name) : undefined
  if (!queue || isAvailable(queue) || isElecting(queue)) return false
  item.bindings = (await bindingsFor(client, {...item, kind: 'queue'}, item.name)).map(({old}) => old)
  await note()
  await queues.remove(client, item.vhost, item.name, [])
  return true
}

/** Moves everything to the holder, and deletes the queue once it is empty and nobody uses it. */
async function takeAway(work: Work, queue: Queue): Promise<void> {
  const {client, item, holder} = work
  if (!(await find(client, holder)))
    await create(work, holder.name, await prepareHolder(client, holder, {...queue, vhost: item.vhost}))
  const route = await Route.toQueue(client, item, holder, `${holder.name}-out`)
  await through(route, async () => {
    await pass(work, queue, route)
    for (let end = Date.now() + patienceMs; ; await setTimeout(250)) {
      // Somebody may have bound the queue in the meantime.
      await passBindings(client, {...item, kind: 'queue'}, holder.name)
      if (await pass(work, queue, route)) end = Date.now() + patienceMs
      if (await removeUnused(work, queue.type)) return
      if (Date.now() > end) throw await inUseError(client, item)
    }
  })
}

/** Looks again before the new queue is created: messages may have come since the plan, above all after an interruption. */
async function expectRoom({client, item, holder}: Work): Promise<void> {
  const both = [item.from, item.to].map(({arguments: own}) => {
    return {name: item.name, type: String(own['x-queue-type'] ?? 'classic'), arguments: own}
  })
  const [before, after] = (await findKeepers(client, item.vhost, both)) as [Keeper, Keeper]
  if (after.keeps.listLosingLimits(before.keeps).length === 0 || !(await find(client, holder))) return
  const messages = await countReady(client, holder)
  const reason = messages > 0 && (await whyDropped(after, {messages, bytes: () => countBytes(client, holder)}, noLoad))
  if (reason) throw new ToolError(`the new ${reason}. To replace it all the same, add --allow-data-loss.`, 'differs')
}

/** Creates the queue if it is missing, and gives it what the holder has. Old messages come first, so that they keep their order. */
async function bringBack(work: Work, definition: Definition): Promise<void> {
  const {client, item, holder} = work
  const {vhost, name} = item
  if (!(await find(client, item))) await create(work, name, definition)
  for (const binding of item.bindings ?? []) await bindings.create(client, binding)
  if (await find(client, holder)) {
    await assertAvailable(client, vhost, [name, holder.name])
    const route = await Route.toQueue(client, holder, item, `${holder.name}-back`)
    await through(route, async () => {
      await pass(work, {name: holder.name, type: 'quorum'}, route)
      await passBindings(client, {...holder, kind: 'queue'}, name)
      await passRest(work, route)
    })
    await removeEmpty(work, holder.name, [])
  }
  await ifThere(policies.clear(client, 'policies', vhost, holder.name))
}

/** Moves what came into the holder last. @throws Surplus if the queue refuses it */
async function passRest(work: Work, route: Route): Promise<void> {
  const {client, item, holder} = work
  for (let last = Number.POSITIVE_INFINITY; ; ) {
    const left = await countReady(client, holder)
    if (left === 0) return
    if (left >= last) throw surplusError(item, holder, left)
    last = left
    await pass(work, {name: holder.name, type: 'quorum'}, route)
  }
}

function surplusError({vhost, name}: Place, holder: Place, left: number): Surplus {
  const words = ['move_messages', '--vhost', shellWord(vhost), holder.name, shellWord(name)].join(' ')
  return new Surplus(
    `'${name}' was replaced, but it takes no more messages: ${left} are still in '${holder.name}'. Move them later with ${words}`,
    'partial',
  )
}

/** Moves the messages that a queue has now. @returns whether the broker was away or stuck */
async function pass(
  {client, item, signal}: Work,
  {name, type}: Pick<Queue, 'name' | 'type'>,
  route: Route,
): Promise<boolean> {
  if (type === 'stream') return false
  const source = {vhost: item.vhost, name}
  const before = await count(client, source)
  // Quorum queues tell their numbers some seconds late.
  if (type === 'classic' && before.messages_ready === 0) return false
  const end = await movePortion(client, {source, route, size: 'queue-length', before, watch: () => {}, signal})
  return end.wasLost
}

/** Asks a quorum queue how many messages are ready. If there are any, that counts as a delivery of the first one. */
async function countReady(client: HttpClient, place: Place): Promise<number> {
  const [first] = await messages.get(client, place, {count: 1, fate: 'keep', truncate: 1})
  return first ? first.message_count + 1 : 0
}

/** Deletes the old queue if it is empty and has no consumers. The broker checks that only for classic queues. */
async function removeUnused(work: Work, type: string): Promise<boolean> {
  const {client, item} = work
  const {vhost, name} = item
  // The broker would delete messages that a client holds.
  if (type !== 'stream' && (await countNow(client, item, ({messages: now}) => now > 0)).messages > 0) return false
  try {
    if (
      type !== 'classic' &&
      (await consumers.list(client, vhost, ['queue.name'])).some(({queue}) => queue.name === name)
    )
      return false
    if (type === 'quorum' && (await countReady(client, item)) > 0) return false
    await removeEmpty(work, name, type === 'classic' ? ['if-empty', 'if-unused'] : [])
    return true
  } catch (error) {
    if (error instanceof AmqpError) return false
    throw error
  }
}

/** Creates a queue, and waits until messages are safe in it. */
async function create({client, item, note}: Work, name: string, declaration: queues.Declaration): Promise<void> {
  item.pending = {action: 'create', queue: name}
  await note()
  await queues.declare(client, item.vhost, name, declaration)
  delete item.pending
  await Promise.all([note(), setTimeout(youngMs)])
}

/** Cleans up after a request that was cut off. That has to come before any message is moved. */
async function endPending({client, item, note}: Work): Promise<void> {
  if (!item.pending) return
  await removeRemains(client, item.vhost, item.pending)
  delete item.pending
  await note()
}

/** Notes that a queue is empty, and deletes it. */
async function removeEmpty({client, item, note}: Work, name: string, conditions: queues.Condition[]): Promise<void> {
  item.pending = {action: 'delete', queue: name}
  await note()
  await ifThere(queues.remove(client, item.vhost, name, conditions))
}

/** Names the clients, if the API tells them. */
async function inUseError(client: HttpClient, {vhost, name}: Place): Promise<ToolError> {
  const all = await consumers.list(client, vhost, ['queue.name', 'channel_details.name'])
  const own = all.flatMap(({queue, channel_details: channel}) => (queue.name === name ? [channel.name] : []))
  const who = own.length > 0 ? `: ${own.slice(0, 5).join(', ')}` : ''
  return new ToolError(
    `'${name}' was not replaced, because clients still use it${who}. It is as before.`,
    'unavailable',
  )
}
