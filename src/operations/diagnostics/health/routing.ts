import type {ChannelSnapshot} from '../../../client/api/history.js'
import {groupBy} from '../../../lib/collections.js'
import {formatPerSecond} from '../../../lib/numbers.js'
import type {ClusterView} from '../cluster_view.js'
import {type DiagnosticRule, subjectsOrVhost} from '../finding.js'

const dropRate = ({message_stats: stats}: ChannelSnapshot) => Number(stats?.drop_unroutable_details?.avg_rate ?? 0)

/** Less than 1, because rates that are sampled at different times differ slightly. */
const minDropRatio = 0.8

/**
 * Reports only channels whose messages are all unroutable, because clients routinely publish events without subscribers
 * and replies to clients that have disconnected. MQTT is excluded, since topics without subscribers are normal there.
 *
 * The broker reports which channels publish unroutable messages, but not to which exchange.
 */
export const unroutableRule: DiagnosticRule<ClusterView> = {
  name: 'unroutable',
  level: 'lost',
  find(cluster) {
    const {channels, exchanges} = cluster.snapshot
    const droppingChannels = channels.filter(
      (channel) =>
        dropRate(channel) > 0 &&
        dropRate(channel) >= minDropRatio * Number(channel.message_stats?.publish_details?.avg_rate ?? 0) &&
        !cluster.findConnection(channel.connection_details?.name)?.protocol?.startsWith('MQTT'),
    )
    return [...groupBy(droppingChannels, ({vhost}) => vhost)].map(([vhost, vhostChannels]) => {
      const totalDropRate = vhostChannels.reduce((sum, channel) => sum + dropRate(channel), 0)
      // Exchange statistics are not sampled simultaneously, so an exchange that drops nothing can briefly appear to.
      const suspectExchanges = exchanges.filter(
        ({message_stats: {publish_in_details: publishIn, publish_out_details: publishOut} = {}, ...exchange}) =>
          exchange.vhost === vhost &&
          Number(publishIn?.avg_rate ?? 0) > 0 &&
          Number(publishIn?.avg_rate) <= 2 * totalDropRate &&
          Number(publishOut?.avg_rate ?? 0) === 0,
      )
      const names = suspectExchanges.map(({name}) => name)
      return {
        objects: subjectsOrVhost('exchange', vhost, names),
        message: `${suspectExchanges.length > 1 ? 'get' : 'gets'} ${formatPerSecond(totalDropRate)} messages a second that reach no queue`,
        clients: cluster.findApplications(vhostChannels.map(({connection_details: connection}) => connection?.name)),
        // `trace_tail` prints the routing keys, which are needed to add a binding.
        command:
          names.length === 1 ? ['trace_tail', '-p', vhost, '--exchange', ...names] : ['list_bindings', '-p', vhost],
      }
    })
  },
}
