import {setTimeout} from 'node:timers/promises'

import {ifThere} from '../../../client/api/broker_errors.js'
import * as shovels from '../../../client/api/shovels.js'
import type {HttpClient} from '../../../client/http/client.js'
import {HttpError, ToolError, UnknownOutcome} from '../../../lib/errors.js'
import {shellWord} from '../../../lib/shell_quote.js'
import {count, isSame, type Place, type QueueDepth} from './counts.js'
import {type Route, StillMoving} from './route.js'
import {temporaryName} from './temporary.js'

/** How a shovel ended. */
export interface End {
  /** Whether it was removed, because the queue had fewer messages than it was to move. */
  isStarved: boolean
  /** Whether the broker was away or stuck, so that some messages may have been moved twice, and others not at all. */
  wasLost: boolean
}

export interface Portion {
  source: Place
  /** The exchanges that the messages go through. */
  route: Pick<Route, 'vhost' | 'exchange'>
  /** How many messages, or all that are there when the shovel starts. */
  size: number | 'queue-length'
  /** The messages in the source. */
  before: QueueDepth
  /** Called time and again with the number of messages in the queue. */
  watch: (ready: number) => void
  /** Ends the wait for a broker that does not respond. */
  signal?: AbortSignal | undefined
}

/** How long to wait before the next look whether the shovel has ended. Most take a tenth of a second; the others need the broker's time. */
const pauseAfter = (looks: number): number => Math.min(50 * 1.25 ** looks, countMs)
/** How often to count the messages, if it takes longer. */
const countMs = 500
/**
 * How many messages a shovel may hold at once. When a shovel ends, a quorum queue forgets the acknowledgements that still wait
 * behind 32 others for its disk, so that these messages would be moved again (4.3.6).
 */
export const mostAhead = ({type}: Pick<QueueDepth, 'type'>): number => (type === 'quorum' ? 30 : 1000)
/** How long a shovel may be idle before it is removed. Only of classic queues it is certain at once that they are empty. */
const patienceFor = ({type, messages}: QueueDepth): number => (type === 'classic' && messages === 0 ? 1000 : 10_000)
/** How long a shovel may hold messages and do nothing. After a crash of the broker it may wait for ever. */
const stuckMs = 15_000
/** How long a broker may be away. */
const absenceMs = 120_000

/**
 * Moves messages with a shovel that removes itself. It is never removed in the middle: what is on its way then would be in
 * both queues.
 *
 * @throws ToolError (69) if it does not start, (3) if the broker is gone and does not come back
 */
export async function movePortion(client: HttpClient, portion: Portion): Promise<End> {
  const shovel = {vhost: portion.source.vhost, name: temporaryName('move')}
  const wasLost = await shovels.start(client, shovel.vhost, shovel.name, definitionOf(portion)).then(
    () => false,
    (error) => {
      if (!UnknownOutcome.findBehind(error)) throw error
      return true
    },
  )
  const end = await follow(client, shovel, portion)
  return {...end, wasLost: wasLost || end.wasLost}
}

/** Waits for the end of a shovel that removes itself. Removes it if it does nothing any more. */
export async function follow(
  client: HttpClient,
  shovel: Place,
  portion: Omit<Portion, 'route' | 'size'>,
): Promise<End> {
  const {source, before} = portion
  const end = {isStarved: false, wasLost: false}
  let last = before
  let changedAt = Date.now()
  let countedAt = Date.now()
  let awaySince: number | undefined
  for (let looks = 0; ; looks++) {
    const isAway = awaySince !== undefined
    const isDue = isAway || Date.now() - countedAt > countMs
    const now = await look(client, source, shovel, {isAway, ...(!isDue && {last})})
    if (now === undefined) return end
    if (isDue) countedAt = Date.now()
    if (now instanceof ToolError) {
      end.wasLost = true
      awaySince ??= Date.now()
      if (portion.signal?.aborted || Date.now() - awaySince > absenceMs) throw abandoned(now, shovel)
    } else {
      if (awaySince !== undefined || !isSame(now, last)) changedAt = Date.now()
      awaySince = undefined
      last = now
      portion.watch(now.messages_ready)
      // What others had taken before is not on its way with the shovel.
      const isIdle = now.messages_unacknowledged <= before.messages_unacknowledged
      const quietMs = Date.now() - changedAt
      if (isIdle && quietMs > patienceFor(now)) {
        await removeIdle(client, source, shovel, now)
        return {...end, isStarved: true}
      }
      if (quietMs > stuckMs) {
        await removeShovel(client, shovel)
        return {...end, wasLost: true}
      }
    }
    await setTimeout(pauseAfter(looks))
  }
}

const definitionOf = ({source, route, size, before}: Portion): shovels.Definition => ({
  'src-protocol': 'amqp091',
  'src-uri': shovels.uriOf(source.vhost),
  'src-queue': source.name,
  'src-delete-after': size,
  'src-prefetch-count': size === 'queue-length' ? mostAhead(before) : Math.min(size, mostAhead(before)),
  'dest-protocol': 'amqp091',
  'dest-uri': shovels.uriOf(route.vhost),
  'dest-exchange': route.exchange,
  'ack-mode': 'on-confirm',
  'reconnect-delay': 1,
})

/**
 * Looks whether the shovel is there, and counts the messages in the source from time to time. A broker that starts knows its
 * shovels before its queues, so that it has to know the queue first.
 *
 * @param isAway whether the broker did not answer the last time
 * @param last the numbers to return if it is not time to count
 * @returns nothing if the shovel has ended; an error if the broker does not answer
 */
async function look(
  client: HttpClient,
  source: Place,
  shovel: Place,
  {isAway, last}: {isAway: boolean; last?: QueueDepth},
): Promise<QueueDepth | ToolError | undefined> {
  try {
    const now = last ?? (await count(client, source))
    return (await shovels.isDefined(client, shovel.vhost, shovel.name)) ? now : undefined
  } catch (error) {
    if (error instanceof ToolError && (isAway || isAbsence(error))) return error
    await removeShovel(client, shovel)
    throw error
  }
}

/** @throws ToolError (69) if there are messages that the shovel does not take */
async function removeIdle(client: HttpClient, source: Place, shovel: Place, now: QueueDepth): Promise<void> {
  const reason = await reasonOf(client, shovel)
  await removeShovel(client, shovel)
  if (now.messages_ready > 0)
    throw new ToolError(`the broker moves no messages out of '${source.name}'${reason}.`, 'unavailable')
}

const abandoned = (cause: ToolError, {vhost, name}: Place) =>
  new StillMoving(
    `${cause.message} The broker goes on with the move when it is back. To end it then, run delete_shovel --vhost ${shellWord(vhost)} ${name}`,
    'partial',
    {cause},
  )

/** Whether the broker may answer later. */
const isAbsence = (error: ToolError): boolean =>
  (error.exit === 'unavailable' || error.exit === 'temporary') && (!(error instanceof HttpError) || error.status >= 500)

/** Removes a shovel if it is there. */
export async function removeShovel(client: HttpClient, {vhost, name}: Place): Promise<void> {
  await ifThere(shovels.remove(client, vhost, name))
}

/** What the broker says about a shovel that does nothing, if it tells. */
async function reasonOf(client: HttpClient, {vhost, name}: Place): Promise<string> {
  const all = await shovels.list(client).catch(() => [])
  const reason = all.find((each) => each.name === name && each.vhost === vhost)?.reason
  return reason ? `: ${reason}` : ''
}
