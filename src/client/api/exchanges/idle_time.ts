import type {Exchange} from '../../../model/topology.js'
import {ignoreNotFound} from '../../broker_errors.js'
import type {HttpClient} from '../../http/client.js'
import {path} from '../../http/path.js'
import {hasRates} from '../statistics.js'

/** The broker rejects a request for more than 500 samples. */
export const sampleIntervalMs = 2000

/** By default, the broker keeps the samples of an exchange for ten minutes. */
const historyQuery = {msg_rates_age: '600', msg_rates_incr: `${sampleIntervalMs / 1000}`}

/**
 * Fetches the time since the counter `publish_in` of an exchange last rose: `GET /api/exchanges/{vhost}/{name}`. It counts
 * the publishes of closed channels too, but no dead letters, and nothing from AMQP 1.0 clients (4.2.5).
 *
 * @returns `Infinity` if it has not risen for ten minutes, `'unknown'` if the broker collects no rates
 */
export async function fetchIdleMs(
  client: HttpClient,
  {vhost, name}: {vhost: string; name: string},
): Promise<number | 'unknown'> {
  const request = client.get<Exchange>(path`/exchanges/${vhost}/${name || 'amq.default'}`, historyQuery, {
    name: 'string',
  })
  const [newest, ...older] = (await ignoreNotFound(request))?.message_stats?.publish_in_details?.samples ?? []
  if (!newest) return (await hasRates(client)) ? Number.POSITIVE_INFINITY : 'unknown'
  // The first publish creates the counter before a sample includes it.
  if (newest.sample === 0) return 0
  const lower = older.find(({sample}) => sample < newest.sample)
  return lower ? newest.timestamp - lower.timestamp - sampleIntervalMs : Number.POSITIVE_INFINITY
}
