import {isSameJson, type Json, type JsonObject, omitUndefined} from '../../lib/json.ts'
import {supports} from '../capabilities.ts'
import {combinePolicies, type EffectivePolicy, type PolicyRules, resolvePossiblePolicies} from '../effective_policy.ts'
import type {Queue} from '../queue.ts'
import {Retention, retentionLimits} from '../retention.ts'

/** The definition of a queue, which need not exist yet. */
export type QueueDefinition = Pick<Queue, 'name' | 'type' | 'durable' | 'auto_delete' | 'arguments'>

/** A queue with the policies and the RabbitMQ version that determine its behaviour. */
export interface QueueState {
  /** `policy` is the one that the broker reports, or `null` for none. If absent, it is computed from `rules`. */
  queue: QueueDefinition & Pick<Queue, 'policy' | 'operator_policy'>
  rules: PolicyRules
}

/**
 * The settings in effect for a queue, whether from an argument, a policy, an operator policy or a default. The keys are
 * policy keys and argument names without `x-`, such as `max-length`, plus `replication` for a replicated queue.
 * `invisibleSettings` are absent, as are settings that depend on a missing one, such as `overflow` without a length
 * limit.
 */
export type EffectiveSettings = JsonObject

/** The settings that clients cannot observe: they determine where and how messages are stored, or do not concern queues. */
const invisibleSettings = [
  ...['queue-type', 'queue-mode', 'queue-version', 'max-in-memory-length', 'max-in-memory-bytes'],
  ...[
    'queue-master-locator',
    'queue-leader-locator',
    'quorum-initial-group-size',
    'target-group-size',
    'member-placement-tag',
  ],
  ...['initial-cluster-size', 'stream-max-segment-size-bytes', 'stream-filter-size-bytes', 'alternate-exchange'],
  ...['ha-mode', 'ha-params', 'ha-sync-mode', 'ha-sync-batch-size', 'ha-promote-on-shutdown', 'ha-promote-on-failure'],
  // This only affects the name that the broker generates for a queue.
  'name-prefix',
  // Arguments of RabbitMQ 2, which some clients still send.
  ...['ha-policy', 'ha-policy-params'],
]

/**
 * Computes the effective settings of a queue from its arguments and the merged `definition` of its policies.
 *
 * @see https://www.rabbitmq.com/docs/policies#operator-policies
 */
export function resolveQueueSettings(
  queue: QueueDefinition,
  definition: JsonObject,
  version: string,
): EffectiveSettings {
  const retention = new Retention(queue, {definition}, version)
  const fromArguments = Object.entries(queue.arguments).map(([name, value]) => [name.replace(/^x-/, ''), value])
  const settings: Record<string, Json | undefined> = {...definition, ...Object.fromEntries(fromArguments)}
  for (const name of invisibleSettings) delete settings[name]
  for (const name of retentionLimits)
    settings[name] = Number.isFinite(retention.limit(name)) ? retention.limit(name) : undefined

  const hasDeadLetterExchange = settings['dead-letter-exchange'] !== undefined
  const hasLengthLimit = settings['max-length'] !== undefined || settings['max-length-bytes'] !== undefined
  const rejection = hasDeadLetterExchange ? retention.get('overflow') : 'reject-publish'
  const overflow = retention.dropsOldest ? 'drop-head' : rejection
  const isAtLeastOnce = settings['dead-letter-strategy'] === 'at-least-once' && overflow === 'reject-publish'
  const isMirrored = 'ha-mode' in definition && supports(version, 'mirroring')
  return omitUndefined({
    ...settings,
    overflow: hasLengthLimit ? overflow : undefined,
    'dead-letter-routing-key': hasDeadLetterExchange ? settings['dead-letter-routing-key'] : undefined,
    'dead-letter-strategy': hasDeadLetterExchange && isAtLeastOnce ? 'at-least-once' : undefined,
    'single-active-consumer': settings['single-active-consumer'] || undefined,
    replication: queue.type !== 'classic' || isMirrored || undefined,
  })
}

/**
 * Lists the policies that may be in effect for a queue. If `rules` has the policy that the broker reports, only the
 * operator policy can vary.
 */
export function listPossiblePolicies({queue, rules}: QueueState): EffectivePolicy[] {
  const candidates = resolvePossiblePolicies({queue: queue.name, type: queue.type, reported: queue}, rules)
  const policy = rules.policies.find(({name}) => name === queue.policy)
  // The rules may omit a temporary policy that the broker reports.
  if (!policy && queue.policy !== null) return candidates
  return [...new Set(candidates.map(({operatorPolicy}) => operatorPolicy))].map((each) => combinePolicies(policy, each))
}

/** Returns the effective settings of a queue under each policy that may apply to it. */
export const listPossibleSettings = (state: QueueState): EffectiveSettings[] =>
  listPossiblePolicies(state).map(({definition}) => resolveQueueSettings(state.queue, definition, state.rules.version))

/** Lists the names of the settings that have different values. */
export const listChangedSettings = (before: EffectiveSettings, after: EffectiveSettings): string[] =>
  [...new Set([...Object.keys(before), ...Object.keys(after)])].filter((name) => !isSameJson(before[name], after[name]))
