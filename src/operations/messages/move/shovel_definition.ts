import * as session from '../../../client/api/session/index.ts'
import * as shovels from '../../../client/api/shovels.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {omitFields} from '../../../lib/json.ts'
import {findLocalShovelObstacle, hasAmqp10Clients} from '../../state/amqp10.ts'
import {fetchMovableCount, type QueueDepth, type ResourceRef} from '../../state/counts.ts'
import type {TemporaryRoute} from './route.ts'

/** What one shovel is to move. */
export interface ChunkDefinition {
  source: ResourceRef
  route: Pick<TemporaryRoute, 'vhost' | 'exchange'>
  /** Replaces the routing keys of the messages. */
  routingKey?: string | undefined
  /** The number of messages to move, or `'queue-length'` for all that are in the source when the shovel starts. */
  size: number | 'queue-length'
  /** Raises the prefetch count above `size`, as far as that is safe. */
  minPrefetchCount?: number
  /** Replaces the prefetch count that follows from `size`, as far as that is safe. */
  prefetchCount?: number | undefined
  /** The message counts of the source before the shovel starts. */
  initialDepth: QueueDepth
  /** Set if the virtual host of the source had AMQP 1.0 clients, which may have been disconnected since. */
  hadAmqp10Clients?: boolean | undefined
}

/**
 * If more than 32 acknowledgements await a quorum queue's disk write when the shovel ends, the excess is discarded, and
 * those messages would be moved twice (seen on 4.3.6).
 */
const maxPrefetchCount = ({type}: Pick<QueueDepth, 'type'>): number => (type === 'quorum' ? 30 : 1000)

/**
 * Only the protocol `local` leaves AMQP 1.0 messages intact. It does not serve other moves, because it always prefetches 1,000
 * messages, needs an internal user, duplicates no fewer messages across nodes, and carries over the delivery count of a
 * message, which leaves a requeued dead letter one attempt (seen on 4.4.2).
 */
export async function planShovel(client: HttpClient, chunk: ChunkDefinition): Promise<shovels.ShovelDefinition> {
  const {source, route, size} = chunk
  const definition = toShovelDefinition(chunk)
  const needsLocal = chunk.hadAmqp10Clients || (await hasAmqp10Clients(client, source.vhost))
  if (!needsLocal || (await findLocalShovelObstacle(client))) return definition
  // The shovel logs in as this user whenever it starts.
  const username = (await client.findTemporaryLogin([source.vhost, route.vhost])) ?? (await session.whoami(client)).name
  return {
    ...omitFields(definition, ['src-prefetch-count']),
    'src-protocol': 'local',
    'src-uri': shovels.toLocalUri(source.vhost, username),
    // For this protocol, the length of a queue includes unacknowledged messages, and that of a quorum queue is stale.
    'src-delete-after': size === 'queue-length' ? await fetchMovableCount(client, source) : size,
    'dest-protocol': 'local',
    'dest-uri': shovels.toLocalUri(route.vhost, username),
  }
}

/** Returns the definition of a shovel with the protocol `amqp091`. */
export const toShovelDefinition = ({
  source,
  route,
  routingKey,
  size,
  minPrefetchCount = 0,
  prefetchCount = size === 'queue-length' ? Number.POSITIVE_INFINITY : Math.max(size, minPrefetchCount),
  initialDepth,
}: ChunkDefinition): shovels.ShovelDefinition => ({
  'src-protocol': 'amqp091',
  'src-uri': shovels.toLocalUri(source.vhost),
  'src-queue': source.name,
  'src-delete-after': size,
  'src-prefetch-count': Math.min(prefetchCount, maxPrefetchCount(initialDepth)),
  'dest-protocol': 'amqp091',
  'dest-uri': shovels.toLocalUri(route.vhost),
  'dest-exchange': route.exchange,
  ...(routingKey !== undefined && {'dest-exchange-key': routingKey}),
  'ack-mode': 'on-confirm',
})
