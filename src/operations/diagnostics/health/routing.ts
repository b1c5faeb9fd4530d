import {type Connection, getClientName} from '../../../client/api/connections/index.ts'
import type {MetricDetails} from '../../../client/api/statistics.ts'
import {groupBy} from '../../../lib/collections.ts'
import {formatPerSecond} from '../../../lib/numbers.ts'
import type {ChannelSnapshot} from '../../snapshot/history.ts'
import type {ExchangeSnapshot} from '../../snapshot/snapshot.ts'
import {type ClusterView, healthRule} from '../cluster_view.ts'
import {divisibleFinding, subjectsOrVhost} from '../finding.ts'
import {mayBeCelery} from './clients.ts'

const toRate = (details: MetricDetails | undefined) => Number(details?.avg_rate ?? details?.rate ?? 0)
const dropRate = ({message_stats: stats}: ChannelSnapshot) => toRate(stats?.drop_unroutable_details)

/**
 * A channel counts as publishing only unroutable messages if its drop rate is at least this fraction of its publish
 * rate. The value is below 1, because the two rates are sampled at different times.
 */
const minDropRatio = 0.8

/**
 * Reports unroutable messages that are being dropped. A channel counts only if most of its messages are dropped
 * (`minDropRatio`), because a few are normal, such as replies to clients that have disconnected. MQTT is excluded,
 * since its topics often have no subscriber.
 *
 * It is an error for a direct exchange, whose messages are meant for a particular queue. For other exchange types it is
 * a warning, because they may be broadcasting events to which nobody subscribes.
 */
export const unroutableRule = healthRule('unroutable', 'data-loss', (cluster) => {
  const droppingChannels = cluster.snapshot.channels.filter(
    (channel) =>
      dropRate(channel) > 0 &&
      dropRate(channel) >= minDropRatio * toRate(channel.message_stats?.publish_details) &&
      !isExplained(cluster, cluster.findConnection(channel.connection_details?.name)),
  )
  return [...groupBy(droppingChannels, ({vhost}) => vhost)].flatMap(([vhost, vhostChannels]) => {
    const exchanges = cluster.snapshot.exchanges.filter(
      (exchange) => exchange.vhost === vhost && routesNothing(exchange),
    )
    const channels = withoutCeleryEvents(cluster, vhostChannels, exchanges)
    if (channels.length === 0) return []
    const totalDropRate = sumDropRates(channels)
    // The broker reports which channels publish unroutable messages, but not to which exchange.
    const allSuspects = exchanges.filter(
      (exchange) => !isCeleryBroadcast(exchange) && mayExplain(totalDropRate, publishRate(exchange)),
    )
    return divisibleFinding(allSuspects, (suspects) => {
      const rate = suspects.length < allSuspects.length ? sumPublishRates(suspects) : totalDropRate
      return {
        severity: suspects.some(({type}) => type === 'direct') ? 'error' : 'warning',
        objects: subjectsOrVhost(
          'exchange',
          vhost,
          suspects.map(({name}) => name),
        ),
        message: `${suspects.length > 1 ? 'get' : 'gets'} ${formatPerSecond(rate)} unroutable messages per second, which are dropped`,
        clients: cluster.findApplications(channels.map(({connection_details: connection}) => connection?.name)),
        command: suggestCommand(vhost, suspects),
      }
    })
  })
})

/** Whether a connection uses MQTT, or belongs to a shovel that is reported for its missing destination. */
const isExplained = ({snapshot}: ClusterView, connection: Connection | undefined) =>
  connection?.protocol?.startsWith('MQTT') ||
  snapshot.missingEnds?.some(
    ({shovel, vhost}) => connection?.vhost === vhost && getClientName(connection) === `Shovel ${shovel.name}`,
  )

const sumDropRates = (channels: readonly ChannelSnapshot[]) =>
  channels.reduce((sum, channel) => sum + dropRate(channel), 0)

const publishRate = ({message_stats: stats}: ExchangeSnapshot) => Number(stats?.publish_in_details?.avg_rate ?? 0)

const sumPublishRates = (exchanges: readonly ExchangeSnapshot[]) =>
  exchanges.reduce((sum, exchange) => sum + publishRate(exchange), 0)

const routesNothing = (exchange: ExchangeSnapshot) =>
  publishRate(exchange) > 0 && Number(exchange.message_stats?.publish_out_details?.avg_rate ?? 0) === 0

/** Whether `rate` is high enough to account for `otherRate`. The factor of 2 allows for different sampling times. */
const mayExplain = (rate: number, otherRate: number) => otherRate <= 2 * rate

/** Whether an exchange carries Celery's heartbeats, events or remote control commands, which need no listener. */
const isCeleryBroadcast = ({name}: ExchangeSnapshot) => name === 'celeryev' || name.endsWith('.pidbox')

/** Omits Celery's `channels` if their unroutable messages seem to be only broadcasts, which are harmless to drop. */
function withoutCeleryEvents(cluster: ClusterView, channels: ChannelSnapshot[], exchanges: ExchangeSnapshot[]) {
  const isCelery = (channel: ChannelSnapshot) => mayBeCelery(cluster.findConnection(channel.connection_details?.name))
  const broadcastRate = sumPublishRates(exchanges.filter(isCeleryBroadcast))
  const areBroadcasts = mayExplain(broadcastRate, sumDropRates(channels.filter(isCelery)))
  return areBroadcasts ? channels.filter((channel) => !isCelery(channel)) : channels
}

/**
 * `trace_tail` shows the routing keys. Without tracing, it binds a temporary queue, which cannot match every key of a
 * direct exchange, and could trigger auto-deletion or divert messages from an alternate exchange.
 */
function suggestCommand(vhost: string, [exchange, ...others]: readonly ExchangeSnapshot[]): string[] {
  if (exchange?.type === 'direct' && others.length === 0)
    return ['trace_tail', '-p', vhost, '--enable', `--published=${exchange.name || 'amq.default'}`, '--count', '5']
  const canTap =
    exchange?.type === 'topic' &&
    !exchange.auto_delete &&
    !exchange.policy &&
    !('alternate-exchange' in exchange.arguments)
  return canTap && others.length === 0
    ? ['trace_tail', '-p', vhost, '--exchange', exchange.name, '--count', '5']
    : ['list_bindings', '-p', vhost]
}
