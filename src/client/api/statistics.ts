import {ignoreError, ignoreStatus, StatisticsDisabled} from '../../lib/errors.ts'
import {supports} from '../../model/capabilities.ts'
import type {HttpClient} from '../http/client.ts'
import {path} from '../http/path.ts'
import * as session from './session/index.ts'

/** Resets the management statistics database of a node: `DELETE /api/reset/{node}`. */
export const reset = (client: HttpClient, node: string) => client.delete(path`/reset/${node}`)

/** Resets the management statistics database of all nodes: `DELETE /api/reset`. */
export const resetAll = (client: HttpClient) => client.delete('/reset')

/**
 * Query parameters that bypass the statistics database. This is faster, and still works after the database has stopped
 * on a node, when every request for statistics fails with 500.
 */
export const noStatistics = {disable_stats: 'true'} as const

/** Like `noStatistics`, but keeps the counts of queues. A request takes a tenth of the time of one with statistics. */
export const queueTotalsOnly = {...noStatistics, enable_queue_totals: 'true'} as const

/**
 * Whether the serving node has statistics enabled. The result is not cached, because the serving node may change.
 * `disable_stats` in `GET /api/overview` is slow on a large broker, so users with the monitoring tag take a shortcut:
 * - Before 4.3, a request for a nonexistent channel (`GET /api/channels/none`) gets 404 only if statistics are enabled.
 *   The broker fails on this request for users without the tag (3.10.8 to 4.3.6).
 * - From 4.3 on, `GET /api/nodes` reports uptimes only if statistics are enabled.
 */
export async function hasStatistics(client: HttpClient): Promise<boolean> {
  if (session.canMonitor(await session.whoami(client))) {
    if (supports((await client.getServingNode()).rabbitmq_version, 'channelsNeedStatistics')) {
      const lookup = client.getText('/channels/none').catch(ignoreStatus(404))
      return (await lookup.then(() => true, ignoreError(StatisticsDisabled))) ?? false
    }
    // A node that has just started has no uptime either.
    const nodes = await client.list<{uptime?: number}>('/nodes', {columns: 'name,uptime'})
    if (nodes.some(({uptime}) => uptime !== undefined)) return true
  }
  return !(await client.get<{disable_stats?: boolean}>('/overview', {columns: 'disable_stats'})).disable_stats
}

/**
 * Whether a request for statistics succeeds without a 500: `GET /api/nodes`, or `GET /api/overview` without the
 * monitoring tag. A node's statistics collector can terminate permanently while the node keeps running (seen on
 * 3.10.8).
 */
export async function areCollected(client: HttpClient): Promise<boolean> {
  const request = session.canMonitor(await session.whoami(client))
    ? client.list('/nodes', {columns: 'name'})
    : client.get('/overview', {columns: 'queue_totals'})
  return (await request.catch(ignoreStatus(500))) !== undefined
}

/** Whether message rates are collected, which `management.rates_mode = none` turns off: `GET /api/overview`. */
export const hasRates = async (client: HttpClient) =>
  (await client.get<{rates_mode?: string}>('/overview', {columns: 'rates_mode', ...noStatistics})).rates_mode !== 'none'

/**
 * Fills in 0 for the missing message rates of queues or channels, because the broker omits the rate of an event that it has
 * never counted. Nothing is filled in if `GET /api/overview` shows that the broker collects no rates.
 *
 * Never delete a queue because its rates are 0. The broker counts neither dead letters nor the traffic of AMQP 1.0 clients
 * (4.2.5), so such a queue may be busy.
 *
 * @param fields the requested fields. Only the rates among them are set, such as `message_stats.ack_details.rate`.
 * @param marker a field whose presence shows that a queue or channel has statistics. One without it is returned unchanged.
 */
export async function withZeroRates<T extends {message_stats?: object}>(
  client: HttpClient,
  items: T[],
  fields: readonly string[],
  marker: keyof T,
): Promise<T[]> {
  const names = fields.flatMap((field) => /^message_stats\.(\w+_details)\.rate$/.exec(field)?.[1] ?? [])
  const lacksRate = (item: T) => item[marker] !== undefined && names.some((name) => !(name in {...item.message_stats}))
  if (!items.some(lacksRate) || !(await hasRates(client))) return items
  const zeros = Object.fromEntries(names.map((name) => [name, {rate: 0}]))
  return items.map((item) => (lacksRate(item) ? {...item, message_stats: {...zeros, ...item.message_stats}} : item))
}

/**
 * Checks that statistics are enabled. Without them, most endpoints omit fields or whole objects instead of failing, so
 * call it before reporting that something is absent.
 *
 * @throws StatisticsDisabled (69), which names `subject`, a noun phrase such as `connections`
 */
export async function assertStatistics(client: HttpClient, subject: string): Promise<void> {
  if (!(await hasStatistics(client))) throw new StatisticsDisabled(subject)
}

/** The rate and history of a metric, from one of the API's `*_details` fields. */
export interface MetricDetails {
  /** The change of the metric per second, over the last few seconds. */
  rate?: number
  /** The change of the metric per second, averaged over the requested period. */
  avg_rate?: number
  /** The past values of the metric, newest first. Timestamps are in milliseconds since the Unix epoch. */
  samples?: {sample: number; timestamp: number}[]
}

export type MessageStats = Partial<Record<'publish' | 'deliver_get' | 'ack' | 'redeliver', number>> &
  Partial<Record<`${'publish' | 'deliver_get' | 'ack' | 'redeliver'}_details`, MetricDetails>>

/** Requests the history of queue lengths and message rates. Ages and intervals are in seconds. */
export const trendQuery = {lengths_age: '300', lengths_incr: '20', msg_rates_age: '60', msg_rates_incr: '5'}

export const rateColumns = ['publish', 'deliver_get', 'ack', 'redeliver']
  .map((name) => `message_stats.${name}_details.rate`)
  .join()
