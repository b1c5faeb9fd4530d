import type {MetricDetails} from '../../../client/api/statistics.js'
import {groupBy} from '../../../lib/collections.js'
import {formatPerSecond} from '../../../lib/numbers.js'
import type {ChannelSnapshot} from '../../snapshot/history.js'
import type {ExchangeSnapshot} from '../../snapshot/snapshot.js'
import {type ClusterView, healthRule} from '../cluster_view.js'
import {divisibleFinding, subjectsOrVhost} from '../finding.js'
import {mayBeCelery} from './clients.js'

const toRate = (details: MetricDetails | undefined) => Number(details?.avg_rate ?? details?.rate ?? 0)
const dropRate = ({message_stats: stats}: ChannelSnapshot) => toRate(stats?.drop_unroutable_details)

/**
 * The share of a channel's messages that must be dropped for all of them to count as unroutable. It is less than 1,
 * because rates that are sampled at different times differ slightly.
 */
const minDropRatio = 0.8

/**
 * Reports unroutable messages that are being dropped. Only channels whose messages are all unroutable count, because a few
 * are normal, such as replies to clients that have disconnected. MQTT is excluded, since its topics often have no
 * subscriber.
 *
 * It is an error for a direct exchange, whose messages are meant for a particular queue. For other exchange types it is a
 * warning, because they may be broadcasting events to which nobody subscribes.
 */
export const unroutableRule = healthRule('unroutable', 'data-loss', (cluster) => {
  const droppingChannels = cluster.snapshot.channels.filter(
    (channel) =>
      dropRate(channel) > 0 &&
      dropRate(channel) >= minDropRatio * toRate(channel.message_stats?.publish_details) &&
      !cluster.findConnection(channel.connection_details?.name)?.protocol?.startsWith('MQTT'),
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

const sumDropRates = (channels: readonly ChannelSnapshot[]) =>
  channels.reduce((sum, channel) => sum + dropRate(channel), 0)

const publishRate = ({message_stats: stats}: ExchangeSnapshot) => Number(stats?.publish_in_details?.avg_rate ?? 0)

const sumPublishRates = (exchanges: readonly ExchangeSnapshot[]) =>
  exchanges.reduce((sum, exchange) => sum + publishRate(exchange), 0)

const routesNothing = (exchange: ExchangeSnapshot) =>
  publishRate(exchange) > 0 && Number(exchange.message_stats?.publish_out_details?.avg_rate ?? 0) === 0

/**
 * Whether the messages counted in `rate` could account for those in `otherRate`, when an exchange's publish rate is compared
 * with the drop rate of channels. `otherRate` may be up to twice as high, because the two are sampled at different times.
 */
const mayExplain = (rate: number, otherRate: number) => otherRate <= 2 * rate

/** Whether an exchange carries Celery's heartbeats, events or remote control commands, which need no listener. */
const isCeleryBroadcast = ({name}: ExchangeSnapshot) => name === 'celeryev' || name.endsWith('.pidbox')

/**
 * Removes Celery's channels from `channels`, which publish unroutable messages, if the rate of Celery's broadcasts accounts
 * for what they drop. Those broadcasts (events and remote control commands) are harmless to drop.
 */
function withoutCeleryEvents(cluster: ClusterView, channels: ChannelSnapshot[], exchanges: ExchangeSnapshot[]) {
  const isCelery = (channel: ChannelSnapshot) => mayBeCelery(cluster.findConnection(channel.connection_details?.name))
  const broadcastRate = sumPublishRates(exchanges.filter(isCeleryBroadcast))
  const isExplained = mayExplain(broadcastRate, sumDropRates(channels.filter(isCelery)))
  return isExplained ? channels.filter((channel) => !isCelery(channel)) : channels
}

/**
 * Suggests a command to investigate unroutable messages, normally `list_bindings`. For a single topic exchange it suggests
 * `trace_tail`, which shows the routing keys by binding a temporary queue. That binding could trigger auto-deletion or
 * divert messages from an alternate exchange, so the exchange must have no auto-delete flag, alternate exchange or policy.
 */
function suggestCommand(vhost: string, [exchange, ...others]: readonly ExchangeSnapshot[]): string[] {
  const canTap =
    exchange?.type === 'topic' &&
    !exchange.auto_delete &&
    !exchange.policy &&
    !('alternate-exchange' in exchange.arguments)
  return canTap && others.length === 0
    ? ['trace_tail', '-p', vhost, '--exchange', exchange.name, '--count', '5']
    : ['list_bindings', '-p', vhost]
}
