import type {JsonObject} from '../../lib/json.js'
import {isAtLeast} from './versions.js'

/** Arguments that classic queues have and quorum queues refuse (3.10.8 to 4.3.6). */
export const classicArguments = ['x-max-priority', 'x-queue-mode', 'x-queue-version', 'x-queue-master-locator']

const ofStreams = ['x-max-age', 'x-stream-max-segment-size-bytes', 'x-initial-cluster-size']
const ofQuorumQueues = [
  ...['x-max-in-memory-length', 'x-max-in-memory-bytes', 'x-dead-letter-strategy', 'x-delivery-limit'],
  'x-quorum-initial-group-size',
]
const ofBoth = [
  ...['x-message-ttl', 'x-expires', 'x-max-length', 'x-overflow', 'x-single-active-consumer'],
  ...['x-dead-letter-exchange', 'x-dead-letter-routing-key'],
]

/** Arguments of other types, which every release refuses, by the type of the queue. */
export const foreignArguments: Partial<Record<string, readonly string[]>> = {
  classic: [...ofQuorumQueues, ...ofStreams],
  quorum: [...classicArguments, ...ofStreams],
  stream: [...classicArguments, ...ofQuorumQueues, ...ofBoth],
}

/** Arguments that 4.3 refuses when it creates a queue, by its type (4.3.6). Before, they had no meaning or another one. */
const refusedSince43: Readonly<Record<string, readonly string[]>> = {
  classic: [
    'x-queue-master-locator',
    'x-consumer-timeout',
    'x-consumer-disconnected-timeout',
    'x-delayed-retry-type',
    'x-delayed-retry-min',
    'x-delayed-retry-max',
    'x-stream-filter-size-bytes',
  ],
  quorum: ['x-stream-filter-size-bytes'],
}

/** Lists the arguments of a queue with which a release would not create it again. */
export function listRefusedArguments(type: string, own: JsonObject, release: string): string[] {
  if (!isAtLeast(release, '4.3')) return []
  const isOldVersion = (name: string) => name === 'x-queue-version' && Number(own[name]) === 1
  return Object.keys(own).filter((name) => refusedSince43[type]?.includes(name) || isOldVersion(name))
}
