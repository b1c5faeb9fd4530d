import {type ClientApplication, groupByApplication} from '../../../client/api/clients.js'
import type {Connection} from '../../../client/api/connections.js'
import type {ChannelSnapshot} from '../../../client/api/history.js'
import {groupBy} from '../../../lib/collections.js'
import {formatApproximateDuration, formatQuantity} from '../../../lib/numbers.js'
import type {ClusterView} from '../cluster_view.js'
import {type DiagnosticRule, subjectsOrVhost, vhostSubject} from '../finding.js'

interface Inactivity {
  ms: number
  /**
   * Whether the inactivity began before the oldest sample. The broker keeps up to ten minutes of channel samples, and
   * sometimes only one minute.
   */
  isLowerBound: boolean
}

/**
 * Measures how long a channel has had no deliveries and no acknowledgements. Deliveries to a new channel are not
 * counted for the first few seconds.
 */
function measureInactivity({message_stats: stats}: ChannelSnapshot): Inactivity {
  if (!stats?.deliver_get_details?.samples?.[0]?.sample) return {ms: 0, isLowerBound: false}
  const [sinceAck, sinceDelivery] = [stats?.ack_details, stats?.deliver_get_details].map(({samples = []} = {}) => {
    const [newest] = samples
    const changeIndex = samples.findIndex(({sample}) => sample !== newest?.sample)
    const oldestUnchanged = samples.at(changeIndex === -1 ? -1 : changeIndex - 1)
    return {
      ms: Number(newest?.timestamp ?? 0) - Number(oldestUnchanged?.timestamp ?? 0),
      isLowerBound: changeIndex === -1,
    }
  }) as [Inactivity, Inactivity]
  return sinceAck.ms < sinceDelivery.ms ? sinceAck : sinceDelivery
}

/**
 * How long a consumer may hold messages before it is reported. Processing can take minutes, but a consumer that is at
 * its prefetch limit and has never acknowledged a message has probably omitted the acknowledgement.
 */
function stuckThresholdMs(channel: ChannelSnapshot, prefetchLimit: number): number {
  const isAtLimit = prefetchLimit > 1 && (channel.messages_unacknowledged ?? 0) >= prefetchLimit
  return isAtLimit && channel.message_stats?.ack_details?.samples?.[0]?.sample === 0 ? 30_000 : 300_000
}

/**
 * Returns whether a connection is blocked because it published during a resource alarm. Until the alarm clears, the
 * broker does not read its acknowledgements either.
 */
export const isBlocked = (connection: Connection | undefined) => connection?.state === 'blocked'

export const stuckConsumerRule: DiagnosticRule<ClusterView> = {
  name: 'stuck-consumer',
  level: 'stuck',
  find: (cluster) =>
    cluster.snapshot.channels.flatMap((channel) => {
      const {vhost, connection_details: {name: connection} = {}, messages_unacknowledged: unackedCount = 0} = channel
      const client = cluster.findConnection(connection)
      const {ms: inactiveMs, isLowerBound} = measureInactivity(channel)
      if (unackedCount === 0 || inactiveMs < 30_000 || isBlocked(client)) return []
      const consumers = cluster.snapshot.consumers.filter(({channel_details: {name}}) => name === channel.name)
      const prefetchLimit = Math.max(...[channel, ...consumers].map(({prefetch_count: count}) => count ?? 0))
      if (unackedCount < prefetchLimit || inactiveMs < stuckThresholdMs(channel, prefetchLimit)) return []
      const queues = [...new Set(consumers.map(({queue}) => queue.name))]
      return {
        objects: subjectsOrVhost('queue', vhost, queues),
        message: `${queues.length > 1 ? 'have' : 'has'} a consumer that has held ${formatQuantity(unackedCount, 'message')} for ${isLowerBound ? 'at least ' : ''}${formatApproximateDuration(inactiveMs)} and acknowledged none`,
        clients: cluster.findApplications([connection]),
        ...(connection !== undefined && {command: ['close_connection', connection, 'stuck consumer']}),
      }
    }),
}

/** This many connections from one host, or channels on one connection, are unlikely to be intended. */
const leakThreshold = 200

const toFilter = ({name, host}: ClientApplication) => (name === '' ? `peer_host=${host}` : `user_provided_name=${name}`)

export const manyConnectionsRule: DiagnosticRule<ClusterView> = {
  name: 'many-connections',
  level: 'many',
  find: ({snapshot}) =>
    [...groupBy(snapshot.connections, ({vhost}) => vhost)].flatMap(([vhost, vhostConnections]) =>
      groupByApplication(vhostConnections)
        .filter(({connections}) => connections.length >= leakThreshold)
        .map((client) => ({
          objects: [vhostSubject(vhost)],
          message: `has ${formatQuantity(client.connections.length, 'connection')} of the same application from the same host`,
          clients: [client],
          command: ['list_connections', '--where', toFilter(client), 'user_provided_name', 'name', 'channels'],
        })),
    ),
}

export const manyChannelsRule: DiagnosticRule<ClusterView> = {
  name: 'many-channels',
  level: 'many',
  find: (cluster) =>
    cluster.snapshot.connections
      .filter(({channels = 0}) => channels >= leakThreshold)
      .map(({name, vhost, channels}) => ({
        objects: [vhostSubject(vhost)],
        message: `has a client with ${channels} channels on one connection`,
        clients: cluster.findApplications([name]),
        command: ['list_channels', 'name', 'consumer_count', 'messages_unacknowledged'],
      })),
}
