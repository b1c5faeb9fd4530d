import {toEpochMs} from '../../lib/dates.ts'
import type {JsonObject} from '../../lib/json.ts'
import {type Count, countOf, sumOf} from '../../model/queue_counts.ts'
import {lengthLimits, type Retention} from '../../model/retention.ts'
import type {QueueDetails} from '../snapshot/queue_details.ts'

export interface LimitUsage {
  name: (typeof lengthLimits)[number]
  limit: number
  used: Count
}

/**
 * Returns how much of each length limit is used. Unacknowledged messages do not count towards it, but the delayed messages
 * and unconfirmed dead letters of a quorum queue do. The API does not report the size of a stream.
 */
export function measureLimits(queue: QueueDetails, retention: Retention): LimitUsage[] {
  const subtract = (total: Count, held: Count = 'unknown') => (held === 'unknown' ? held : sumOf([total, -held]))
  const messages = subtract(countOf(queue), countOf(queue, 'messages_unacknowledged'))
  // The sizes lag behind the counts.
  const bytes = messages === 0 ? 0 : subtract(countOf(queue, 'message_bytes'), queue.message_bytes_unacknowledged)
  return lengthLimits
    .map((name): LimitUsage => {
      const used = name === 'max-length' ? messages : bytes
      return {name, limit: retention.limit(name), used: queue.type === 'stream' ? 'unknown' : used}
    })
    .filter(({limit}) => Number.isFinite(limit))
}

/** An earlier timestamp is a placeholder, such as 0. */
const minTimestampMs = Date.UTC(2007, 0)

/**
 * Returns the least age of the oldest message in milliseconds, or `undefined` if it is unknown or the queue is empty. A
 * classic queue reports the `timestamp` property of its head, which with priorities may be its newest message. A quorum
 * queue reports nothing.
 */
export function findOldestAgeMs(queue: QueueDetails): number | undefined {
  if (countOf(queue) === 0 || queue.arguments['x-max-priority']) return undefined
  const timestampMs = toEpochMs(Number(queue.first_timestamp ?? queue.head_message_timestamp))
  return timestampMs >= minTimestampMs && timestampMs <= Date.now() ? Date.now() - timestampMs : undefined
}

export interface SegmentSize {
  bytes: number
  /** A stream ignores the size in a policy that was set after its declaration (4.2.5), and the API does not show that. */
  source: 'policy' | 'argument' | 'default'
}

/** Returns the configured maximum size of a stream's segments. */
export function findSegmentSize(queue: QueueDetails, policy: JsonObject): SegmentSize {
  const key = 'stream-max-segment-size-bytes'
  if (key in policy) return {bytes: Number(policy[key]), source: 'policy'}
  const argument = queue.arguments[`x-${key}`]
  return argument === undefined
    ? {bytes: 500_000_000, source: 'default'}
    : {bytes: Number(argument), source: 'argument'}
}
