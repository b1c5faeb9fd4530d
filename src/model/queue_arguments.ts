import {type JsonObject, toCanonicalJson} from '../lib/json.ts'
import {type Capability, supports} from './capabilities.ts'

/** The classic queue arguments that quorum queues reject (3.10.8 to 4.3.6). */
export const classicArguments = ['x-max-priority', 'x-queue-mode', 'x-queue-version', 'x-queue-master-locator']

const streamArguments = ['x-max-age', 'x-stream-max-segment-size-bytes', 'x-initial-cluster-size']
const quorumArguments = [
  ...['x-max-in-memory-length', 'x-max-in-memory-bytes', 'x-dead-letter-strategy', 'x-delivery-limit'],
  'x-quorum-initial-group-size',
]
const redeliveryArguments = [
  ...['x-consumer-timeout', 'x-consumer-disconnected-timeout'],
  ...['x-delayed-retry-type', 'x-delayed-retry-min', 'x-delayed-retry-max'],
]
const classicAndQuorumArguments = [
  ...['x-message-ttl', 'x-expires', 'x-max-length', 'x-overflow', 'x-single-active-consumer'],
  ...['x-dead-letter-exchange', 'x-dead-letter-routing-key'],
]

/** For each queue type, the arguments of other types, which RabbitMQ rejects from 3.10 on. */
export const unsupportedArguments: Partial<Record<string, readonly string[]>> = {
  classic: [...quorumArguments, ...streamArguments],
  quorum: [...classicArguments, ...streamArguments],
  stream: [...classicArguments, ...quorumArguments, ...classicAndQuorumArguments],
}

/**
 * For each queue type, the arguments that 4.3 rejects in a declaration (4.3.6). Earlier versions ignore them or give
 * them another meaning.
 */
const rejectedSince43: Readonly<Record<string, readonly string[]>> = {
  classic: ['x-queue-master-locator', ...redeliveryArguments, 'x-stream-filter-size-bytes'],
  quorum: ['x-stream-filter-size-bytes'],
  stream: redeliveryArguments,
}

/** The arguments that 4.4 has added, with the only queue type that accepts each. */
const typesSince44 = new Map([
  ['x-stream-initial-offset', 'stream'],
  ['x-member-placement-tag', 'quorum'],
])

/** Lists the arguments of a queue that RabbitMQ rejects only from 4.3 or 4.4 on. Empty if `version` is older. */
export function listRejectedArguments(type: string, args: JsonObject, version: string): string[] {
  if (!supports(version, 'strictQueueArguments')) return []
  const isClassicQueueV1 = (name: string) => name === 'x-queue-version' && Number(args[name]) === 1
  const isInvalidTimeout = (name: string) =>
    /^x-consumer-(disconnected-)?timeout$/.test(name) && !/^\d+$/.test(toCanonicalJson(args[name] ?? null))
  const isOfOtherType = (name: string) =>
    type in rejectedSince43 &&
    (typesSince44.get(name) ?? type) !== type &&
    supports(version, 'offsetAndPlacementSettings')
  return Object.keys(args).filter(
    (name) =>
      rejectedSince43[type]?.includes(name) || isOfOtherType(name) || isClassicQueueV1(name) || isInvalidTimeout(name),
  )
}

const capabilitiesBySetting: readonly [RegExp, Capability][] = [
  [/^(x-)?consumer-timeout$/, 'queueConsumerTimeout'],
  [/^target-group-size$/, 'targetGroupSize'],
  [/^(x-)?stream-filter-size-bytes$/, 'streamFilterSize'],
  [/^(x-)?(delayed-retry-(type|min|max)|consumer-disconnected-timeout)$/, 'quorumRedeliverySettings'],
  [/^delayed-retry-(type|min|max)$/, 'delayedRetryPolicies'],
  [/^(x-)?member-placement-tag$/, 'offsetAndPlacementSettings'],
]

/** Whether a setting is newer than `version`, which ignores it as a queue argument, and rejects it in a policy. */
export const isNewerSetting = (name: string, version: string): boolean =>
  capabilitiesBySetting.some(([pattern, capability]) => !supports(version, capability) && pattern.test(name))
