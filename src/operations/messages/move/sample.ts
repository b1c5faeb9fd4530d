import * as messages from '../../../client/api/messages/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import {DryRunEnd} from '../../../client/http/guards.js'
import {HttpError, TooLarge, ToolError} from '../../../lib/errors.js'
import type {Context} from '../../../output/context.js'
import {OrderedPeek} from '../ordered_peek.js'
import {awaitingRequeues, type Peek, planPeek, withPeeks} from '../peek.js'
import {dataLossError} from './errors.js'
import {withClaim} from './route.js'
import type {MoveSource} from './source.js'

/** The first messages of a move, with truncated payloads. */
export interface Sample {
  /** Empty if a peek could drop, delay or reorder messages, if the API cannot return them, and in a dry run. */
  messages: messages.ReceivedMessage[]
  /** Whether these are all messages of the move. */
  isComplete: boolean
  /** Whether only the dry run has prevented the peek, so that the real move will know more. */
  isDryRun: boolean
}

/**
 * Returns the most messages that a sample has. The time that a classic queue takes to requeue them grows with the square
 * of their number, and a quorum queue shuffles more than 32 (seen on 4.2.5).
 */
export const maxSampleSize = ({type}: Pick<MoveSource, 'type'>): number => (type === 'quorum' ? 30 : 1000)

const maxPeekDurationMs = 60_000
/** `OrderedPeek` tells messages apart by their content, so it gets the start of each payload. */
const distinctiveBytes = 1024

/**
 * Returns a function that gives the sample for a move of `total` messages: `POST /api/queues/{vhost}/{name}/get`. Only its
 * first call peeks, because each peek at a quorum queue counts as a delivery. Call it before the move opens its route.
 * It throws CompetingMoveError if another move is running.
 */
export function createSampler(client: HttpClient, context: Context, source: MoveSource) {
  let peeking: Promise<Omit<Sample, 'isComplete'>> | undefined
  return async (total: number): Promise<Sample> => {
    peeking ??= peek(client, context, source, total)
    const {messages: peeked, isDryRun} = await peeking
    return {messages: peeked.slice(0, total), isComplete: peeked.length >= total, isDryRun}
  }
}

/** Refuses a move (2) for a `reason` that only unread messages give. A dry run reads none, so it warns instead. */
export function refuseUnread(client: HttpClient, {isDryRun}: Sample, reason: string): void {
  if (!isDryRun) throw dataLossError(reason)
  client.warn(`a dry run reads no message, so it cannot rule out that ${reason}.`)
}

async function peek(client: HttpClient, context: Context, source: MoveSource, total: number) {
  // A peek deletes the objects that it creates. Its own client keeps these writes out of the changes of the command.
  const peekClient = client.withTimeout(Math.min(client.remainingMs, maxPeekDurationMs) / 1000)
  try {
    const peeked = await (source.type === 'quorum'
      ? peekAtQuorumQueue(peekClient, context, source)
      : peekAtClassicQueue(peekClient, context, source, Math.min(total, maxSampleSize(source))))
    return {messages: peeked, isDryRun: false}
  } catch (error) {
    const isRefused = error instanceof ToolError && HttpError.is(error.cause, 400)
    const isUnreadable = error instanceof messages.UnreadableMessages || error instanceof TooLarge
    if (isRefused || isUnreadable || error instanceof DryRunEnd)
      return {messages: [], isDryRun: error instanceof DryRunEnd}
    throw error
  }
}

/** Beside the peek or the shovel of another move, a peek would miss the first messages, and both would change the order. */
function peekAlone<T>(client: HttpClient, {shutdown}: Context, source: MoveSource, work: () => Promise<T>): Promise<T> {
  const peeking = withClaim(client, source, work)
  return peeking.finally(shutdown.addHook(async () => void (await peeking)))
}

function peekAtClassicQueue(client: HttpClient, context: Context, source: MoveSource, count: number) {
  const fetch = () => messages.get(client, source, {count, ackMode: 'keep', truncate: 0})
  return peekAlone(client, context, source, () => awaitingRequeues(client, source, fetch))
}

async function peekAtQuorumQueue(client: HttpClient, context: Context, source: MoveSource) {
  if (source.risk || source.retryDelay) return []
  const plan = await planPeek(client, source, 0, true)
  if (plan.reorders === 'all') return []
  const peekInOrder = (run: Peek) => {
    const fetch = (count: number) =>
      run(() => messages.get(client, source, {count, ackMode: 'keep', truncate: distinctiveBytes}))
    return new OrderedPeek({plan, fetch}).run(plan.orderedCount)
  }
  return peekAlone(client, context, source, () => withPeeks(client, context, plan, peekInOrder))
}
