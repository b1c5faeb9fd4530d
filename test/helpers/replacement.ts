import {clock} from '../../src/lib/clock.ts'
import type {JsonObject} from '../../src/lib/json.ts'
import type {ReplacementItem} from '../../src/operations/replace/item.ts'
import type {Journal} from '../../src/operations/replace/journal.ts'
import {temporaryObjectName} from '../../src/operations/temporary.ts'

export const classic = {'x-queue-type': 'classic'}
export const quorum = {'x-queue-type': 'quorum'}

/** The name of the temporary queue of `orders`. */
export const temporary = temporaryObjectName({kind: 'queue', name: 'orders'})

/** Describes the replacement of the durable queue `orders` by its old and new arguments. */
export const createItem = (from: JsonObject = classic, to: JsonObject = quorum): ReplacementItem => ({
  kind: 'queue',
  vhost: '/',
  name: 'orders',
  from: {durable: true, auto_delete: false, arguments: from},
  to: {durable: true, auto_delete: false, arguments: to},
})

/** Creates the journal of a run that converts `orders` to a quorum queue. */
export const createJournal = (overrides: Partial<Journal> = {}): Journal => ({
  vhost: '/',
  items: [createItem()],
  blockedUsers: [],
  ...overrides,
})

/** Creates the statistics of an exchange whose counter rose at these `clock.now()` times, by default a minute ago. */
export function createPublishStatistics(publishedAt = clock.now() - 60_000, ...earlier: number[]) {
  const countAt = (timestamp: number) => 1 + [publishedAt, ...earlier].filter((time) => timestamp >= time).length
  const timestamps = Array.from({length: 301}, (_, index) => clock.now() - index * 2000)
  const samples = timestamps.map((timestamp) => ({timestamp, sample: countAt(timestamp)}))
  return {message_stats: {publish_in: 2 + earlier.length, publish_in_details: {samples}}}
}
