import {formatDuration, formatSize} from '../../lib/numbers.ts'
import {pluralize} from '../../lib/text.ts'
import type {Certainty} from '../binding_match.ts'
import {type Count, isAvailable, sumOf} from '../queue_counts.ts'
import {type Retention, timeLimits} from '../retention.ts'
import {emptyVolume, sumVolumes, unknownVolume, type VhostState, type Volume} from '../vhost_state.ts'
import {type Hazard, type Risk, toQueueRisks} from './risk.ts'

/** The properties of messages that decide when they expire in a queue, and where they go then. */
export interface Expiry {
  /** The routing key with which the messages arrive in the queue. Absent if they can have any key. */
  routingKey?: string | undefined
  /** The `expiration` of the messages. Dead-lettering removes it. */
  ttlMs?: number | undefined
  /** The queues in which the messages have expired before. The broker takes a return to one of them for a cycle. */
  cycleQueues?: readonly string[]
}

/** Messages that are about to be published to a queue. */
export interface Incoming extends Volume, Expiry {
  /** What becomes of a message that the queue rejects. By default, its sender keeps it. */
  ifRejected?: 'dropped' | 'retried' | undefined
  /** Whether exceeding the length limit is a risk even if a dead-letter queue would keep the excess. */
  mustFit?: boolean
  /** What the command sends to other queues, which may overflow into the same dead-letter queues. Default: unknown. */
  elsewhere?: Volume
}

/**
 * The state of a search that follows dead letters from queue to queue. `queues` lists the queues passed so far.
 * `budget` limits how many more may be examined, because the number of paths can grow exponentially.
 */
interface Path {
  queues: readonly string[]
  budget: {queues: number}
  /** An upper bound on the messages and bytes that the last queue in `queues` may dead-letter. */
  volume: Volume
  /** The dead letters predicted so far for each queue, summed over all chains that lead to it. */
  received: Map<string, Volume>
}

const maxExaminedQueues = 50

/** Starts a search that follows an unknown volume of dead letters from the queue `name`. */
export const startPath = (name: string): Path => ({
  queues: [name],
  budget: {queues: maxExaminedQueues},
  volume: unknownVolume,
  received: new Map(),
})

const mayForward = (state: VhostState, name: string) => state.possibleRetentions(name).some((each) => each.mayDiscard)

/** Call this before examining `targets`, so that an oversized search ends early. */
function chargeBudget(state: VhostState, targets: readonly string[], {queues, budget}: Path): void {
  budget.queues -= targets.filter(
    (name) => !queues.includes(name) && state.isLongLived(name) && mayForward(state, name),
  ).length
}

/**
 * Finds the ways in which a queue would lose incoming messages, or drop older ones to make room. A dead-lettered message is
 * not lost if another queue is certain to keep it. Consumers are assumed to take messages before a TTL expires, but not fast
 * enough to keep the queue below a length limit.
 *
 * @param state the virtual host, loaded with the queue, which must exist, and its dead-letter routes
 * @see https://www.rabbitmq.com/docs/maxlength
 * @see https://www.rabbitmq.com/docs/ttl
 */
export const findArrivalRisks = (state: VhostState, name: string, incoming: Incoming): Risk[] =>
  toQueueRisks(state, name, findArrivalHazards(state, name, incoming, startPath(name))).map((risk) =>
    risk.detail && state.possibleRetentions(name).length > 1
      ? {...risk, detail: `${risk.detail}, under one of the policies that may apply`}
      : risk,
  )

function findArrivalHazards(state: VhostState, name: string, incoming: Incoming, path: Path): Hazard[] {
  const retentions = state.possibleRetentions(name)
  if (incoming.ttlMs === undefined && !retentions.some((each) => each.hasBacklogLimit)) return []
  const added = state.retention(name).countsMetadata ? withMetadata(incoming) : incoming
  const total = sumVolumes([state.volume(name), added])
  const onward = {...path, volume: sumVolumes([total, incoming.elsewhere ?? unknownVolume])}
  const expiredPath = {...onward, queues: [...(incoming.cycleQueues ?? []), ...path.queues]}
  // A stream discards only whole segments.
  const isPredictable = retentions.length === 1 && state.findQueue(name)?.type !== 'stream'
  const hazards = retentions.flatMap((retention) => {
    const overflows = findOverflows(retention, total)
    const timeouts = findTimeouts(state, name, retention, incoming)
    // An overflow drops the messages that are already there, whose keys are unknown.
    const dropped = retention.dropsOldest
      ? overflows.flatMap((hazard) =>
          incoming.mustFit ? hazard : followDeadLetters(state, name, retention, hazard, undefined, onward),
        )
      : overflows.flatMap(() => findRejections(state, name, retention, incoming, path))
    const expired = timeouts.flatMap((hazard) =>
      hazard.cause === 'expires'
        ? hazard
        : followDeadLetters(state, name, retention, hazard, incoming.routingKey, expiredPath),
    )
    return [...expired, ...dropped]
  })
  return isPredictable ? hazards : hazards.map((hazard) => ({...hazard, messages: 'unknown'}))
}

/** How many messages a quorum queue is assumed to get at most between two of its counts. */
const minAmpleRoom = 40_000

/** Whether a count stays so far below a `max-length` that it need not be current. It proves nothing else. */
export const leavesAmpleRoom = (count: Count, maxLength: number): boolean =>
  count !== 'unknown' && maxLength - count >= Math.max(maxLength / 2, minAmpleRoom)

/** Whether a queue has no limit in bytes, and would still have ample room after `messages` more, by its last count. */
export function hasAmpleRoom(state: VhostState, name: string, messages: number): boolean {
  const total = sumOf([state.lastCount(name), messages])
  return state
    .possibleRetentions(name)
    .every(
      (each) => !Number.isFinite(each.limit('max-length-bytes')) && leavesAmpleRoom(total, each.limit('max-length')),
    )
}

/** Returns a hazard for each length limit that a volume may exceed, whatever the `overflow` setting. */
export function findOverflows(retention: Retention, {messages, bytes, estimate = 'unknown'}: Volume): Hazard[] {
  const mayExceed = (count: Count, limit: number) => (count === 'unknown' ? Number.isFinite(limit) : count > limit)
  const [maxLength, maxBytes] = [retention.limit('max-length'), retention.limit('max-length-bytes')]
  const hazards: Hazard[] = []
  if (mayExceed(messages, maxLength) && !leavesAmpleRoom(estimate, maxLength)) {
    const excess = sumOf([messages, -maxLength])
    const effect = excess === 'unknown' ? ', and may get more than that' : ` and would drop ${excess} of ${messages}`
    const detail = `keeps at most ${pluralize(maxLength, 'message')}${effect}`
    hazards.push({cause: 'max-length', when: 'now', messages: excess, detail})
  }
  if (mayExceed(bytes, maxBytes)) {
    const effect = bytes === 'unknown' ? ', and their size is unknown' : ' and would drop the rest'
    const detail = `keeps at most ${formatSize(maxBytes)} of messages${effect}`
    hazards.push({cause: 'max-length-bytes', when: 'now', detail})
  }
  return hazards
}

/** An allowance for the properties and headers of a message, whose size the API does not report. */
const metadataBytes = 4096

/** Adds an estimate for properties and headers, `metadataBytes` per message, to the total size of message bodies. */
export const withMetadata = (volume: Volume): Volume => ({
  ...volume,
  bytes: volume.messages === 'unknown' ? 'unknown' : sumOf([volume.bytes, volume.messages * metadataBytes]),
})

/** Returns the message count and total bytes that a queue would have after receiving one more message of average size. */
export function withNextMessage(volume: Volume): Volume {
  const {messages, bytes} = volume
  const size = messages === 'unknown' || bytes === 'unknown' ? 'unknown' : messages > 0 ? bytes / messages : 1
  return sumVolumes([volume, {messages: 1, bytes: size}])
}

/**
 * Whether one more message of average size is known to fit, judging by the last known length of the queue.
 *
 * @param counted the state with the queue's length, if `state` has the limits after a change
 */
export function hasRoom(state: VhostState, name: string, counted = state): boolean {
  const messages = counted.lastCount(name)
  const volume = withNextMessage({messages, bytes: messages === 0 ? 0 : counted.volume(name).bytes})
  return state.possibleRetentions(name).every((each) => findOverflows(each, volume).length === 0)
}

function findTimeouts(state: VhostState, name: string, retention: Retention, incoming: Incoming): Hazard[] {
  const {messages, ttlMs = Number.POSITIVE_INFINITY} = incoming
  return timeLimits.flatMap((cause) => {
    const isOwnTtl = cause === 'message-ttl' && ttlMs < retention.limit(cause)
    const delayMs = isOwnTtl ? ttlMs : retention.limit(cause)
    if (!Number.isFinite(delayMs) || Number(state.consumers(name)) > 0) return []
    const detail =
      cause === 'expires'
        ? `is deleted with its messages after being unused for ${formatDuration(delayMs)}`
        : `has no consumer and deletes messages after ${isOwnTtl ? 'their own expiration of ' : ''}${formatDuration(delayMs)}`
    return {cause, delayMs, detail, messages: state.consumers(name) === 0 ? messages : 'unknown'}
  })
}

function findRejections(
  state: VhostState,
  name: string,
  retention: Retention,
  incoming: Incoming,
  path: Path,
): Hazard[] {
  const hazards: Hazard[] = incoming.ifRejected === 'dropped' ? [{cause: 'rejection', when: 'now'}] : []
  if (!retention.deadLettersRejections) return hazards
  const detail = 'has overflow reject-publish-dlx, so a shovel would flood its dead-letter queues whenever it is full'
  if (incoming.ifRejected === 'retried') return [{cause: 'flooding', detail}]
  const {deadLetterExchange = '', deadLetterKey: routingKey = incoming.routingKey} = retention
  const targets = [...state.routing.findReachableQueues(deadLetterExchange, {routingKey})]
  chargeBudget(state, targets, path)
  // A sender may repeat a rejected message any number of times.
  const isFlooded = (target: string) =>
    findDeadLetterHazards(state, name, target, routingKey, {...path, volume: unknownVolume}).some(displacesOthers)
  return targets.some(isFlooded) ? [...hazards, {cause: 'flooding'}] : hazards
}

/** Whether incoming messages push older ones out, which is a loss even if the incoming ones are kept elsewhere. */
export const displacesOthers = ({cause, displaced = []}: Hazard): boolean =>
  displaced.length > 0 || cause.startsWith('max-length') || cause === 'flooding'

/** Lists the queues that may drop older messages, given the `hazards` of an arrival in `target`. */
export const listDisplaced = (target: string, hazards: readonly Hazard[]): string[] =>
  hazards
    .filter(displacesOthers)
    .flatMap(({cause, displaced = []}) => (cause === 'message-ttl' ? displaced : [target, ...displaced]))

/**
 * Returns what remains of `hazard` after dead-lettering; nothing if a dead-letter queue is certain to keep the messages
 * without dropping others. If `path.volume` is unknown, any dead-letter queue with a length limit may overflow.
 *
 * @see https://www.rabbitmq.com/docs/dlx
 */
export function followDeadLetters(
  state: VhostState,
  name: string,
  retention: Retention,
  hazard: Hazard,
  key?: string,
  path = startPath(name),
): Hazard[] {
  const {deadLetterExchange: exchange, deadLetterKey: routingKey = key} = retention
  if (exchange === undefined) return [hazard]
  const reaches = (counts: (queue: string) => boolean) => state.routing.reachesQueue(exchange, {routingKey}, counts)
  const isUnroutable = reaches((target) => state.findQueue(target) !== undefined) === 'never'
  if (isUnroutable) return [retention.deadLettersAtLeastOnce ? {...hazard, messages: 'unknown'} : hazard]

  const targets = state.routing.findReachableQueues(exchange, {routingKey})
  const uncertain = {...hazard, messages: 'unknown', isDeadLettered: true} as const
  if (targets.size > maxExaminedQueues) return [uncertain]
  chargeBudget(state, [...targets], path)

  const hazardsByTarget = new Map<string, Hazard[]>()
  for (const target of targets)
    hazardsByTarget.set(target, findDeadLetterHazards(state, name, target, routingKey, path))

  const safeMs = Math.min(findKeptMs(hazardsByTarget, reaches), findDisplacementMs(hazardsByTarget))
  if (!Number.isFinite(safeMs)) return []
  const displaced = [...hazardsByTarget].flatMap(([target, hazards]) => listDisplaced(target, hazards))
  return [{...uncertain, displaced: [...new Set(displaced)], delayMs: (hazard.delayMs ?? 0) + safeMs}]
}

/** Returns how long dead letters are certain to survive in at least one queue; 0 if some may reach none. */
function findKeptMs(
  hazardsByTarget: ReadonlyMap<string, Hazard[]>,
  reaches: (isSelected: (queue: string) => boolean) => Certainty,
): number {
  const keptMs = new Map([...hazardsByTarget].map(([target, hazards]) => [target, findEarliestMs(hazards)]))
  const isKeptFor = (ms: number) => reaches((target) => Number(keptMs.get(target)) >= ms) === 'certainly'
  return Math.max(0, ...[...new Set(keptMs.values())].filter(isKeptFor))
}

/** Returns the time until dead letters may first displace older messages; `Infinity` if they never do. */
const findDisplacementMs = (hazardsByTarget: ReadonlyMap<string, Hazard[]>): number =>
  findEarliestMs([...hazardsByTarget.values()].flat().filter(displacesOthers))

/** Returns the time until the earliest of the hazards occurs; `Infinity` if there is none. */
export const findEarliestMs = (hazards: readonly Hazard[]): number =>
  Math.min(...new Set(hazards.map(({delayMs = 0}) => delayMs)))

/** Finds the ways in which the queue `target` may lose the messages that the queue `source` dead-letters to it. */
export function findDeadLetterHazards(
  state: VhostState,
  source: string,
  target: string,
  routingKey?: string,
  path = startPath(source),
): Hazard[] {
  const {queues, budget, received} = path
  // The broker drops dead letters in a cycle, and those for a queue that is down.
  if (queues.includes(target) || !state.isLongLived(target) || !isAvailable(state.queueState(target).queue))
    return [{cause: 'dead-letter-route'}]
  if (budget.queues < 0 && mayForward(state, target)) return [{cause: 'max-length'}]
  const volume = sumVolumes([received.get(target) ?? emptyVolume, path.volume])
  received.set(target, volume)
  const incoming = {...volume, routingKey, ifRejected: 'dropped', elsewhere: emptyVolume} as const
  return findArrivalHazards(state, target, incoming, {...path, queues: [...queues, target]})
}
