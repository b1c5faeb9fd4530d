import {listApplications} from '../../../client/api/clients.js'
import type {Connection} from '../../../client/api/connections.js'
import type {SeenChannel} from '../../../client/api/recent.js'
import {amount, roughly} from '../../../lib/numbers.js'
import {groupBy} from '../../../lib/text.js'
import type {Cluster} from '../cluster.js'
import {inVhost, type Rule, type Subject} from '../finding.js'

interface Pause {
  ms: number
  /** Whether it began before the oldest sample. The broker remembers up to ten minutes of a channel, and sometimes only one. */
  isLonger: boolean
}

/**
 * How long a channel has got no message and acknowledged none. For some seconds the broker does not count the messages that a
 * new one has got.
 */
function findPause({message_stats: stats}: SeenChannel): Pause {
  if (!stats?.deliver_get_details?.samples?.[0]?.sample) return {ms: 0, isLonger: false}
  const [one, other] = [stats?.ack_details, stats?.deliver_get_details].map(({samples = []} = {}) => {
    const [last] = samples
    const change = samples.findIndex(({sample}) => sample !== last?.sample)
    const first = samples.at(change === -1 ? -1 : change - 1)
    return {ms: Number(last?.timestamp ?? 0) - Number(first?.timestamp ?? 0), isLonger: change === -1}
  }) as [Pause, Pause]
  return one.ms < other.ms ? one : other
}

/**
 * How long a client may work on messages. A job can take minutes. But if a client has got all messages that it may have, and
 * has never acknowledged any, it has probably forgotten to.
 */
const patienceMs = ({message_stats: stats, messages_unacknowledged: held = 0}: SeenChannel, limit: number) =>
  limit > 1 && held >= limit && stats?.ack_details?.samples?.[0]?.sample === 0 ? 30_000 : 300_000

/** Whether a client has published during an alarm. Until the alarm ends, the broker does not read its acknowledgements either. */
export const isBlocked = (connection: Connection | undefined) => connection?.state === 'blocked'

export const stuck: Rule<Cluster> = {
  name: 'stuck-consumer',
  level: 'stuck',
  find: (cluster) =>
    cluster.now.channels.flatMap((channel) => {
      const {vhost, connection_details: {name: connection} = {}, messages_unacknowledged: held = 0} = channel
      const client = cluster.findConnection(connection)
      const {ms: pauseMs, isLonger} = findPause(channel)
      if (held === 0 || pauseMs < 30_000 || isBlocked(client)) return []
      const consumers = cluster.now.consumers.filter(({channel_details: {name}}) => name === channel.name)
      const limit = Math.max(...[channel, ...consumers].map(({prefetch_count: most}) => most ?? 0))
      if (held < limit || pauseMs < patienceMs(channel, limit)) return []
      const queues = [...new Set(consumers.map(({queue}) => queue.name))]
      return {
        objects: queues.length > 0 ? queues.map((name): Subject => ({kind: 'queue', vhost, name})) : [inVhost(vhost)],
        message: `${queues.length > 1 ? 'have' : 'has'} a consumer that has held ${amount(held, 'message')} for ${isLonger ? 'at least ' : ''}${roughly(pauseMs)} and acknowledged none`,
        clients: cluster.applications([connection]),
        ...(connection !== undefined && {command: ['close_connection', connection, 'stuck consumer']}),
      }
    }),
}

/** So many connections from one host, or channels on one connection, are hardly meant. */
const many = 200

export const manyConnections: Rule<Cluster> = {
  name: 'many-connections',
  level: 'many',
  find: ({now}) =>
    [...groupBy(now.connections, ({vhost}) => vhost)].flatMap(([vhost, own]) =>
      listApplications(own)
        .filter(({connections}) => connections.length >= many)
        .map((client) => ({
          objects: [inVhost(vhost)],
          message: `has ${amount(client.connections.length, 'connection')} of the same application from the same host`,
          clients: [client],
          command: [
            'list_connections',
            '--where',
            client.name === '' ? `peer_host=${client.host}` : `user_provided_name=${client.name}`,
            'user_provided_name',
            'name',
            'channels',
          ],
        })),
    ),
}

export const manyChannels: Rule<Cluster> = {
  name: 'many-channels',
  level: 'many',
  find: (cluster) =>
    cluster.now.connections
      .filter(({channels = 0}) => channels >= many)
      .map(({name, vhost, channels}) => ({
        objects: [inVhost(vhost)],
        message: `has a client with ${channels} channels on one connection`,
        clients: cluster.applications([name]),
        command: ['list_channels', 'name', 'consumer_count', 'messages_unacknowledged'],
      })),
}
