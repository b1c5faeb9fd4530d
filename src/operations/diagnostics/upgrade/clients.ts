import {type Connection, isAmqp10Client} from '../../../client/api/connections/index.ts'
import {groupBy} from '../../../lib/collections.ts'
import {selectPlural} from '../../../lib/text.ts'
import {isAtLeast, supports} from '../../../model/capabilities.ts'
import type {Queue} from '../../../model/queue.ts'
import {keyOf} from '../../../model/topology.ts'
import {listWithGlobalPrefetch} from '../../state/clients.ts'
import {listMirroredQueues, toQueueFindings} from './queues.ts'
import {clusterFinding, type UpgradeContext, type UpgradeRule} from './rule.ts'

const connectionNames = (connections: readonly Connection[]) => connections.map(({name}) => name)

/** Whether a connection uses AMQP 0-9-1 or 0-8 over the network, unlike the broker's own shovels and federation links. */
export const isAmqp091Client = ({type, protocol}: Connection): boolean =>
  type === 'network' && protocol?.startsWith('AMQP 0') === true

const minFrameMaxBytes = 8192

export const frameMaxRule: UpgradeRule = {
  name: 'frame-max',
  since: '4.1',
  source: 'release notes of 4.1.0, seen on 4.3.6',
  find({cluster}) {
    const connections = cluster.snapshot.connections
      .filter(isAmqp091Client)
      .filter(({frame_max: frameMax = 0}) => frameMax > 0 && frameMax < minFrameMaxBytes)
    if (connections.length === 0) return []
    return clusterFinding(
      'applications negotiate a frame_max below 8192 bytes, and 4.1 closes their connections: upgrade amqplib for Node.js to 0.10.7, and do not set a lower frame_max',
      {clients: cluster.findApplications(connectionNames(connections))},
    )
  },
}

export const globalPrefetchOnMirrorsRule: UpgradeRule = {
  name: 'global-prefetch-on-mirrored-queues',
  since: '4.0',
  source: 'https://www.rabbitmq.com/docs/quorum-queues#global-qos, seen on 3.10.8 and 4.0.5',
  find({cluster}) {
    const {channels, consumers} = cluster.snapshot
    const names = new Set<string | undefined>(
      channels.flatMap(({name, global_prefetch_count: limit}) => (limit ? [name] : [])),
    )
    const affectedConsumers = consumers.filter(({channel_details: channel}) => names.has(channel.name))
    const consumersByQueue = groupBy(affectedConsumers, ({queue}) => keyOf(queue))
    const listConnections = (queue: Queue) =>
      consumersByQueue.get(keyOf(queue))?.map(({channel_details: channel}) => channel.connection_name) ?? []
    const affectedQueues = listMirroredQueues(cluster).filter((queue) => consumersByQueue.has(keyOf(queue)))
    return toQueueFindings(cluster, affectedQueues, (queues) => ({
      message: `${selectPlural(queues, 'has', 'have')} consumers that use global QoS prefetch, which quorum queues reject before 4.3: use per-consumer prefetch instead, as Celery does from 5.5 on`,
      clients: cluster.findApplications(queues.flatMap(listConnections)),
    }))
  },
}

function findGlobalPrefetch({cluster, from, permittedFeatures}: UpgradeContext, subject: string) {
  const {connections, channels} = cluster.snapshot
  const names = permittedFeatures?.has('global_qos') ? [] : listWithGlobalPrefetch(from, connections, channels)
  if (names.length === 0) return []
  return clusterFinding(`${subject}: 4.3 applies it to each consumer, so they may get more messages at a time`, {
    clients: cluster.findApplications(names),
  })
}

export const globalPrefetchRule: UpgradeRule = {
  name: 'global-prefetch',
  since: '4.3',
  source: 'https://www.rabbitmq.com/docs/deprecated-features, seen on 4.3.6',
  find: (upgrade) =>
    supports(upgrade.from, 'globalPrefetchReport')
      ? findGlobalPrefetch(upgrade, 'applications use global QoS prefetch')
      : [],
}

export const possibleGlobalPrefetchRule: UpgradeRule = {
  ...globalPrefetchRule,
  name: 'possible-global-prefetch',
  find: (upgrade) =>
    supports(upgrade.from, 'globalPrefetchReport')
      ? []
      : findGlobalPrefetch(upgrade, 'whether py-amqp applications use global QoS prefetch, as Celery can'),
}

export const amqpAddressV1Rule: UpgradeRule = {
  name: 'amqp-1.0-addresses',
  since: '4.3',
  source: 'https://www.rabbitmq.com/docs/amqp#address-v1, release notes of 4.3.0',
  find({cluster, permittedFeatures}) {
    const connections = cluster.snapshot.connections.filter(isAmqp10Client)
    if (connections.length === 0 || permittedFeatures?.has('amqp_address_v1')) return []
    return clusterFinding(
      'whether AMQP 1.0 applications use v1 addresses, such as /queue/orders: by default, 4.3 accepts only v2 addresses, such as /queues/orders, available from 4.0',
      {clients: cluster.findApplications(connectionNames(connections))},
    )
  },
}

export const amqpDurabilityRule: UpgradeRule = {
  name: 'amqp-1.0-durability',
  since: '4.2',
  source: 'release notes of 4.2.0, seen from 4.1.3 to 4.2.5',
  find({cluster, from}) {
    const connections = cluster.snapshot.connections.filter(isAmqp10Client)
    // The AMQP 1.0 plugin of 3.x already treats messages without a header section as transient.
    if (connections.length === 0 || !isAtLeast(from, '4.0')) return []
    return clusterFinding(
      'whether AMQP 1.0 applications send messages without a header section: from 4.2 on these are transient, and a classic queue loses them when its node restarts',
      {clients: cluster.findApplications(connectionNames(connections))},
    )
  },
}
