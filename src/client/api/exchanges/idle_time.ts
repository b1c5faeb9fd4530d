import {prefetch} from '../../../lib/parallel.ts'
import type {Exchange} from '../../../model/topology.ts'
import {ignoreNotFound} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import {hasRates} from '../statistics.ts'

/** The broker rejects a request for more than 500 samples. */
export const sampleIntervalMs = 2000

/** By default, the broker keeps the samples of an exchange for ten minutes. */
const historyQuery = {msg_rates_age: '600', msg_rates_incr: `${sampleIntervalMs / 1000}`}

export interface IdleTimes {
  /** The time since the counter last rose; `Infinity` if it has not risen for ten minutes. */
  idleMs: number
  /** The longest time between two rises in those ten minutes; 0 if there were fewer than two. */
  longestGapMs: number
}

/**
 * Fetches when the counter `publish_in` of an exchange has risen: `GET /api/exchanges/{vhost}/{name}`. It counts the
 * publishes of closed channels too, but no dead letters, and nothing from AMQP 1.0 clients (4.2.5) or STOMP clients (4.4.2).
 *
 * @returns `'unknown'` if the broker collects no rates
 */
export async function fetchIdleTimes(
  client: HttpClient,
  {vhost, name}: {vhost: string; name: string},
): Promise<IdleTimes | 'unknown'> {
  const request = client.get<Exchange>(path`/exchanges/${vhost}/${name || 'amq.default'}`, historyQuery, {
    name: 'string',
  })
  const ratesCheck = prefetch(hasRates(client))
  const [newest, ...older] = (await ignoreNotFound(request))?.message_stats?.publish_in_details?.samples ?? []
  if (!newest) return (await ratesCheck) ? {idleMs: Number.POSITIVE_INFINITY, longestGapMs: 0} : 'unknown'
  // The first publish creates the counter before a sample includes it.
  if (newest.sample === 0) return {idleMs: 0, longestGapMs: 0}
  const riseAges = older
    .filter(({sample}, index) => sample < (older[index - 1] ?? newest).sample)
    .map(({timestamp}) => newest.timestamp - timestamp - sampleIntervalMs)
  const gaps = riseAges.map((age, index) => age - (riseAges[index - 1] ?? age))
  return {idleMs: riseAges[0] ?? Number.POSITIVE_INFINITY, longestGapMs: Math.max(0, ...gaps)}
}
