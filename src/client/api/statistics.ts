import {onStatus, StatisticsDisabled} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'

/** Resets the management statistics database of a node: `DELETE /api/reset/{node}`. */
export const reset = (client: HttpClient, node: string) => client.delete(path`/reset/${node}`)

/** Resets the management statistics database of all nodes: `DELETE /api/reset`. */
export const resetAll = (client: HttpClient) => client.delete('/reset')

/**
 * Query parameters that bypass the statistics database. This is faster, and still works after the database has stopped
 * on a node, when every request for statistics fails with 500.
 */
export const noStatistics = {disable_stats: 'true'} as const

/**
 * Like `noStatistics`, for queues with their message counts. It takes a tenth of the time of a request with statistics.
 */
export const queueTotalsOnly = {...noStatistics, enable_queue_totals: 'true'} as const

/**
 * Looks up a channel that does not exist, and returns the status. That involves the statistics of all nodes, at a
 * hundredth of the cost of `GET /api/overview`, which sums them up whatever its `columns` are.
 */
const probeStatistics = (client: HttpClient, ...statuses: number[]): Promise<number> =>
  client.getText('/channels/none').then(
    () => 200,
    onStatus([400, 404, ...statuses], ({status}) => status),
  )

/**
 * Whether all nodes collect statistics: `GET /api/channels/none`. The collector process can terminate permanently while
 * its node keeps running (seen on 3.10.8).
 */
export const areCollected = async (client: HttpClient): Promise<boolean> => (await probeStatistics(client, 500)) !== 500

/**
 * Whether management statistics are enabled: `GET /api/channels/none`, which responds with 400 if they are not. They are
 * disabled in the plain Docker image, for example.
 */
export const hasStatistics = async (client: HttpClient): Promise<boolean> => (await probeStatistics(client)) !== 400

/** Whether message rates are collected, which `management.rates_mode = none` turns off: `GET /api/overview`. */
export const hasRates = async (client: HttpClient) =>
  (await client.get<{rates_mode?: string}>('/overview', {columns: 'rates_mode', ...noStatistics})).rates_mode !== 'none'

/**
 * Checks that management statistics are enabled: `GET /api/channels/none`. Without them, most endpoints omit fields or whole
 * objects instead of failing, so call it before reporting that something is absent.
 *
 * @param subject a noun phrase for the message, such as `connections`
 * @throws StatisticsDisabled (69)
 */
export async function assertStatistics(client: HttpClient, subject: string): Promise<void> {
  if (!(await hasStatistics(client))) throw new StatisticsDisabled(subject)
}

/** The rate and history of a metric, from one of the API's `*_details` fields. */
export interface MetricDetails {
  /** Per second, over the last few seconds. */
  rate?: number
  /** Per second, averaged over the requested period. */
  avg_rate?: number
  /** Newest first. Timestamps are in milliseconds since the Unix epoch. */
  samples?: {sample: number; timestamp: number}[]
}

export type MessageStats = Partial<Record<'publish' | 'deliver_get' | 'ack' | 'redeliver', number>> &
  Partial<Record<`${'publish' | 'deliver_get' | 'ack' | 'redeliver'}_details`, MetricDetails>>

/**
 * Requests five minutes of queue lengths at 20-second intervals, and one minute of message rates at 5-second intervals.
 */
export const trendQuery = {lengths_age: '300', lengths_incr: '20', msg_rates_age: '60', msg_rates_incr: '5'}

export const rateColumns = ['publish', 'deliver_get', 'ack', 'redeliver']
  .map((name) => `message_stats.${name}_details.rate`)
  .join()
