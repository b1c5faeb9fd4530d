import {ToolError} from '../lib/errors.ts'
import {pluralize} from '../lib/text.ts'
import {countsFromStatistics, type Queue} from './queue.ts'

/**
 * A number of messages, bytes, consumers or channels. It is `'unknown'` if the API reports none, as for a queue that is
 * down or whose statistics have not arrived yet. Unlike `undefined`, that value cannot be turned into 0 by `?? 0`.
 */
export type Count = number | 'unknown'

/** The fields that show whether a queue is running, and why not. They need no statistics (3.10.8 to 4.3.6). */
export const availabilityFields = ['type', 'state', 'node', 'members', 'online'] as const

type Availability = Partial<Pick<Queue, (typeof availabilityFields)[number] | typeof countsFromStatistics>>

const unavailableStates = ['down', 'stopped', 'crashed', 'terminated', 'minority', 'nodedown', 'unresponsive']

/**
 * Whether a queue is running. False for a quorum queue whose `members` and `online` show that it has lost quorum, even
 * though the API may still report the state `running` and its last message count (3.10.8, 4.0.5).
 */
export const isAvailable = (queue: Availability): boolean =>
  !unavailableStates.includes(queue.state ?? '') && !hasLostQuorum(queue)

/** Returns how many more members can stop without losing the majority; negative if it is already lost. */
export const countSpareMembers = (members: readonly string[], online: readonly string[]): number =>
  online.length - Math.floor(members.length / 2) - 1

const hasLostQuorum = ({type, members, online}: Availability): boolean =>
  type === 'quorum' && members !== undefined && online !== undefined && countSpareMembers(members, online) < 0

/** Whether a quorum queue is electing a leader: it is `down` for seconds although a majority is online. */
export const isElecting = (queue: Availability): boolean =>
  queue.type === 'quorum' && queue.state === 'down' && queue.online !== undefined && !hasLostQuorum(queue)

/**
 * Whether a quorum queue has no running replica. This can happen if a client's connection closes while it is declaring
 * the queue (seen on 4.2.5).
 */
export const hasNoReplica = ({type, state, online}: Availability): boolean =>
  type === 'quorum' && state === 'down' && online?.length === 0

/**
 * The advice for a quorum queue without a running replica, without a full stop. Such a queue is safe to delete if its
 * declaration was interrupted, but may otherwise hold messages. The API does not show which, so both are covered.
 */
export const noReplicaAdvice =
  'If its declaration was interrupted, delete it and declare it again; otherwise restart its nodes'

/** Changes `running`, which a queue without quorum may report, to `minority`. Call it only for unavailable queues. */
export const withOutageState = (queue: Queue): Queue =>
  queue.state === 'running' ? {...queue, state: 'minority'} : queue

/** The message counts that `GET /api/queues` returns without statistics if `enable_queue_totals` is set. */
export const totalFields = ['messages', 'messages_ready', 'messages_unacknowledged'] as const

/**
 * The type of the queue of an MQTT subscriber with QoS 0 and a clean session (from 3.12 on), as rabbitmqctl prints it. The
 * queue stands for the connection: it stores no messages, it is in use while it exists, and it never has statistics or a
 * listed consumer.
 *
 * @see https://www.rabbitmq.com/docs/mqtt#qos0-queue-type
 */
export const mqttQos0Type = 'MQTT QoS 0'

/**
 * Completes the queue of an MQTT subscriber with QoS 0, in place. Depending on the request, the API has two names for its
 * type, and may not report it as exclusive (3.13.7 to 4.3.6). Other queues are left unchanged.
 */
export function completeMqttQos0Queue(queue: Partial<Queue>): void {
  if (queue.type !== mqttQos0Type && queue.type !== 'rabbit_mqtt_qos0_queue') return
  queue.type = mqttQos0Type
  queue.exclusive = true
  const messages = countOf(queue)
  if (messages !== 'unknown') queue.messages = messages
}

/**
 * Whether a queue may have more messages or consumers than the broker reports. The counts of quorum queues and streams are
 * seconds old, and so are counts taken from the statistics. Deleting with `if-empty` or `if-unused` is no substitute for a
 * current count: the broker rejects both for quorum queues, and ignores them for streams.
 */
export const hasStaleCounts = (queue: Pick<Queue, 'type' | typeof countsFromStatistics>): boolean =>
  queue.type !== mqttQos0Type && (queue.type !== 'classic' || queue[countsFromStatistics] !== undefined)

type CountField = (typeof totalFields)[number] | 'message_bytes' | 'message_bytes_ready' | 'consumers' | 'channels'

type Counted = Partial<Record<CountField, number>> & Availability

/** Reads a count of a queue, channel or connection; `'unknown'` if it is omitted or the queue is not running. */
export function countOf(owner: Counted, field: CountField = 'messages'): Count {
  if (!isAvailable(owner)) return 'unknown'
  if (owner.type === mqttQos0Type) return field === 'consumers' ? 1 : 0
  const value = owner[field]
  return typeof value === 'number' ? value : 'unknown'
}

/** Returns the number of consumers of a running queue, given how many the API lists for it. */
export const countConsumers = <T extends Count = number>({type}: Pick<Queue, 'type'>, listedCount?: T): T | number =>
  type === mqttQos0Type ? 1 : (listedCount ?? 0)

/** Whether a count is known to be at least `limit`. `false` does not mean that it is lower. */
export const isKnownToReach = (count: Count, limit: number): boolean => count !== 'unknown' && count >= limit

/** Adds counts. The sum is unknown if one of them is. */
export const sumOf = (counts: readonly Count[]): Count =>
  counts.reduce<Count>((sum, count) => (sum === 'unknown' || count === 'unknown' ? 'unknown' : sum + count), 0)

/** Formats a count as, for example, `3 messages` or `an unknown number of messages`. */
export const describeMessages = (count: Count): string =>
  count === 'unknown' ? 'an unknown number of messages' : pluralize(count, 'message')

/** Explains why a queue has no message count, such as `queue 'orders' in vhost '/' is down on node rabbit@three`. */
export const describeOutage = (queue: Pick<Queue, 'vhost' | 'name'> & Availability): string =>
  `queue '${queue.name}' in vhost '${queue.vhost}' ${describeState(queue)}`

/** Returns a warning that the counts of unavailable queues are unknown, or `undefined` if all are available. */
export function describeUnknownCounts(queues: readonly Queue[], vhost: string): string | undefined {
  const [first, ...others] = queues.filter((queue) => !isAvailable(queue))
  const more = others.length > 0 ? `, as are those of ${pluralize(others.length, 'other queue')}` : ''
  return first && `${describeOutage({...first, vhost})}, so its counts are unknown${more}.`
}

/** Explains why a queue has no count, in words that follow its name, such as `is down on node rabbit@three`. */
export function describeState(queue: Availability): string {
  const {state, node, members = [], online = []} = queue
  const location = node === undefined ? '' : ` on node ${node}`
  const cause =
    queue[countsFromStatistics] === 'blocked'
      ? ', because an unresponsive queue blocks the listing of the virtual host'
      : ''
  if (isAvailable(queue)) return `reports no message count${location}${cause}`
  if (state !== 'minority' && !hasLostQuorum(queue)) return `is ${state}${location}`
  const offline = members.filter((member) => !online.includes(member))
  return offline.length > 0 ? `has lost quorum (offline: ${offline.join(', ')})` : 'has lost quorum'
}

/** An operation needs a queue that is unavailable, or a count that is unknown (exit code 69). */
export class QueueUnavailable extends ToolError {
  constructor(queue: Parameters<typeof describeOutage>[0]) {
    super(`${describeOutage(queue)}: try again when it is running.`, 'unavailable')
  }
}

/** How long to wait for the replicas of a new quorum queue, which is listed before they have started. */
export const replicaStartMs = 2000
