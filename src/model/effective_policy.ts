import {compareBytes} from '../lib/byte_order.ts'
import {mapValues} from '../lib/collections.ts'
import {ToolError} from '../lib/errors.ts'
import type {Json, JsonObject} from '../lib/json.ts'
import {compileBytePatterns} from './byte_pattern.ts'
import {type Capability, supports} from './capabilities.ts'
import type {NamedPolicy, Policy} from './policy.ts'
import type {Queue} from './queue.ts'
import {mqttQos0Type} from './queue_counts.ts'

/** What policies are matched against: an exchange name, or a queue name and type. The object need not exist. */
export type PolicyTarget = ({queue: string; type: string} | {exchange: string}) & {
  /** The policies that the broker reports for the object. They decide among policies of equal priority. */
  reported?: Pick<Queue, 'policy' | 'operator_policy'>
}

/** The policies of one virtual host, and the RabbitMQ version, such as `4.0.5`, whose matching rules apply. */
export interface PolicyRules {
  policies: readonly NamedPolicy[]
  operatorPolicies: readonly NamedPolicy[]
  version: string
  /** If these rules are predicted, the broker's rules, under which it has chosen the policies that it reports. */
  current?: PolicyRules
}

type PolicyList = 'policies' | 'operatorPolicies'

export interface EffectivePolicy {
  policy: NamedPolicy | undefined
  operatorPolicy: NamedPolicy | undefined
  /** The merged definition, like a queue's `effective_policy_definition`. It does not include queue arguments. */
  definition: JsonObject
}

/**
 * Determines the policy and operator policy that the broker applies to a queue or an exchange, and their merged definition.
 * If `target.reported` does not decide a tie, returns the first result of `resolvePossiblePolicies`.
 *
 * @throws ToolError (65) if the result depends on a pattern that cannot be evaluated
 * @see https://www.rabbitmq.com/docs/policies
 */
export function resolveEffectivePolicy(target: PolicyTarget, rules: PolicyRules): EffectivePolicy {
  const unknown = findUnknownPolicy(target, rules)
  if (unknown) throw unknownPatternError(unknown)
  return resolvePossiblePolicies(target, rules)[0] as EffectivePolicy
}

/** Finds a policy or operator policy that might apply, but whose pattern is unsupported or too slow to match. */
export const findUnknownPolicy = (target: PolicyTarget, rules: PolicyRules): NamedPolicy | undefined =>
  findCandidates(rules, 'policies', target).unknown[0] ?? findCandidates(rules, 'operatorPolicies', target).unknown[0]

/**
 * Bounds the cost of the risk analysis, which must assume that any policy with an unknown pattern may apply, and
 * compares every possible old policy with every possible new one.
 */
const maxUnknownPolicies = 5

/**
 * Returns every combination of policy and operator policy that the broker may apply. There are several if policies of
 * equal priority match and the broker has not reported its choice among them, or if a pattern cannot be evaluated.
 *
 * @throws ToolError (65) if more than five patterns of possible policies, or of operator policies, cannot be evaluated
 */
export function resolvePossiblePolicies(target: PolicyTarget, rules: PolicyRules): EffectivePolicy[] {
  const listCandidates = (list: PolicyList) => {
    const {candidates, unknown} = findCandidates(rules, list, target, maxUnknownPolicies)
    if (unknown.length > maxUnknownPolicies) throw unknownPatternError(unknown[0] as NamedPolicy)
    return candidates.length > unknown.length ? candidates : [...candidates, undefined]
  }
  const operatorCandidates = listCandidates('operatorPolicies')
  return listCandidates('policies').flatMap((policy) =>
    operatorCandidates.map((operatorPolicy) => combinePolicies(policy, operatorPolicy)),
  )
}

/** Pairs a policy and an operator policy with their merged definition. */
export const combinePolicies = (policy?: NamedPolicy, operatorPolicy?: NamedPolicy): EffectivePolicy => ({
  policy,
  operatorPolicy,
  definition: mergeDefinitions(policy?.definition ?? {}, operatorPolicy?.definition ?? {}),
})

const unknownPatternError = ({name, vhost}: NamedPolicy) =>
  new ToolError(
    `the pattern of policy ${JSON.stringify(name)} in vhost ${JSON.stringify(vhost)} cannot be evaluated, so its effect is unknown: simplify the pattern, or clear the policy.`,
    'dataError',
  )

/**
 * Lists the matching policies by descending priority, then by name. The broker applies only one of the highest
 * priority.
 *
 * @throws ToolError (65) if a pattern cannot be evaluated
 */
export function listMatching(policies: readonly NamedPolicy[], target: PolicyTarget, version: string): NamedPolicy[] {
  const {sorted, match} = compilePolicies(policies)
  const isMatch = match(nameOf(target))
  return sorted.filter((policy, index) => {
    if (!isApplicable(target, policy, version)) return false
    if (isMatch(index) === undefined) throw unknownPatternError(policy)
    return isMatch(index)
  })
}

interface Candidates {
  candidates: NamedPolicy[]
  /** The candidates whose pattern cannot be evaluated. */
  unknown: NamedPolicy[]
}

/**
 * The broker breaks a tie by the order of a hash table, so names do not predict the winner. It stays when the
 * definitions change or a loser leaves (seen on 3.13.7, 4.2.5 and 4.3.6).
 */
function findCandidates(rules: PolicyRules, list: PolicyList, target: PolicyTarget, maxUnknown = 0): Candidates {
  const found = findHighest(rules, list, target, maxUnknown)
  const reported = target.reported?.[list === 'policies' ? 'policy' : 'operator_policy']
  const winner = found.candidates.find(({name}) => name === reported)
  if (!winner || found.candidates.length === 1 || found.unknown.length > 0) return found
  const {candidates: tied} = findHighest(rules.current ?? rules, list, target, maxUnknown)
  const wasTied = ({name, priority}: NamedPolicy) => tied.some((old) => old.name === name && old.priority === priority)
  return found.candidates.every(wasTied) ? {candidates: [winner], unknown: []} : found
}

/** Finds the matching policies of the highest priority. The search stops once `unknown` exceeds `maxUnknown`. */
function findHighest(rules: PolicyRules, list: PolicyList, target: PolicyTarget, maxUnknown: number): Candidates {
  const {sorted, match} = compilePolicies(rules[list])
  const isMatch = match(nameOf(target))
  const candidates: NamedPolicy[] = []
  const unknown: NamedPolicy[] = []
  let minPriority = Number.NEGATIVE_INFINITY
  for (const [index, policy] of sorted.entries()) {
    if (Number(policy.priority) < minPriority || unknown.length > maxUnknown) break
    if (isMatch(index) === false || !isApplicable(target, policy, rules.version)) continue
    candidates.push(policy)
    if (isMatch(index)) minPriority = Number(policy.priority)
    else unknown.push(policy)
  }
  return {candidates, unknown}
}

const nameOf = (target: PolicyTarget) => ('queue' in target ? target.queue : target.exchange)

interface CompiledPolicies {
  sorted: NamedPolicy[]
  indexes: Map<NamedPolicy, number>
  match: ReturnType<typeof compileBytePatterns>
}

const compiledPolicyCache = new WeakMap<readonly NamedPolicy[], CompiledPolicies>()

/** The result is cached, so that all queues of a virtual host share one time limit for pattern matching. */
const compilePolicies = (policies: readonly NamedPolicy[]): CompiledPolicies =>
  compiledPolicyCache.getOrInsertComputed(policies, () => {
    const sorted = policies.toSorted(byPriority)
    const indexes = new Map(sorted.map((policy, index) => [policy, index]))
    return {sorted, indexes, match: compileBytePatterns(sorted.map(({pattern}) => pattern))}
  })

const byPriority = (a: NamedPolicy, b: NamedPolicy) =>
  Number(b.priority) - Number(a.priority) || compareBytes(a.name, b.name)

/** Whether a policy would apply if its pattern matched, judging by `apply-to` and the keys of the queue type. */
export const isApplicable = (target: PolicyTarget, policy: NamedPolicy, version: string): boolean =>
  matchesApplyTo(target, policy) &&
  ('exchange' in target || findUnsupportedSettings(policy, target.type, version).length === 0)

function matchesApplyTo(target: PolicyTarget, {'apply-to': applyTo}: NamedPolicy): boolean {
  if ('exchange' in target) return applyTo === 'all' || applyTo === 'exchanges'
  return applyTo === 'all' || applyTo === 'queues' || applyTo === applyToByQueueType[target.type]
}

/** Lists the keys of a policy that a queue type does not support. A single one disables the whole policy for it. */
export function findUnsupportedSettings(policy: Pick<Policy, 'definition'>, type: string, version: string): string[] {
  const unsupportedKeys = listUnsupportedSettings(type, version)
  return Object.keys(policy.definition).filter((setting) => unsupportedKeys.has(setting))
}

/** Why a policy does not apply: an unsupported setting, or another policy that takes precedence. */
export type PolicyBlocker = {setting: string} | {policy: NamedPolicy}

/**
 * Determines why `policy`, one of `rules.policies`, has no effect on a queue that it matches. Returns `undefined` if it
 * does not match or is in effect, or if the answer depends on a pattern that cannot be evaluated.
 */
export function findPolicyBlocker(
  policy: NamedPolicy,
  queue: Pick<Queue, 'name' | 'type' | 'policy'>,
  rules: PolicyRules,
): PolicyBlocker | undefined {
  const target = {queue: queue.name, type: queue.type, reported: queue}
  const {indexes, match} = compilePolicies(rules.policies)
  if (!matchesApplyTo(target, policy) || !match(queue.name)(indexes.get(policy) ?? -1)) return undefined
  const [setting] = findUnsupportedSettings(policy, queue.type, rules.version)
  if (setting !== undefined) return {setting}
  const {candidates, unknown} = findCandidates(rules, 'policies', target)
  const effective = unknown.length === 0 && candidates[0]
  return effective && effective !== policy ? {policy: effective} : undefined
}

const applyToByQueueType: Partial<Record<string, string>> = {
  classic: 'classic_queues',
  quorum: 'quorum_queues',
  stream: 'streams',
  [mqttQos0Type]: 'qos0_queues',
}

/**
 * Merges the definitions of a policy and an operator policy. If both set a limit, the stricter one applies, and for
 * a minimum or the number of mirrors the larger value. For other settings, the operator policy takes precedence.
 */
export function mergeDefinitions(policyDefinition: JsonObject, operatorDefinition: JsonObject): JsonObject {
  const merged = mapValues(operatorDefinition, (limit, name) => mergeSetting(name, policyDefinition[name], limit))
  return {...policyDefinition, ...merged}
}

function mergeSetting(name: string, value: Json | undefined, limit: Json): Json {
  if (value === undefined) return limit
  if (name === 'ha-mode') return ['all', 'exactly'].find((mode) => mode === value || mode === limit) ?? limit
  if (name === 'ha-params') return rankMirrors(value) > rankMirrors(limit) ? value : limit
  // From 4.0 on a negative delivery limit means unlimited.
  const prefersLarger = higherWinsSettings.has(name) || (name === 'delivery-limit' && [value, limit].some(isNegative))
  if (!prefersLarger && !lowerWinsSettings.has(name)) return limit
  const isValueLarger = Number(value) > Number(limit)
  return isValueLarger === prefersLarger ? value : limit
}

/** Any number of mirrors outranks a list of nodes, and a longer list a shorter one (rabbit_mirror_queue_misc.erl). */
const rankMirrors = (params: Json) => (Array.isArray(params) ? -1 / params.length : Number(params))

const isNegative = (value: Json) => Number(value) < 0

const higherWinsSettings = new Set(['target-group-size', 'delayed-retry-min'])
const lowerWinsSettings = new Set([
  'delayed-retry-max',
  'message-ttl',
  'expires',
  'max-length',
  'max-length-bytes',
  'max-in-memory-length',
  'max-in-memory-bytes',
  'delivery-limit',
])

const selectorSettings = 'selector-fields selector-field-max-bytes'
const classicOnlySettings =
  'max-priority queue-mode queue-master-locator ha-mode ha-params ha-sync-mode ha-sync-batch-size ha-promote-on-shutdown ha-promote-on-failure'

/** `keys` are separated by spaces. `with` and `without` restrict the entry to versions by a capability. */
interface UnsupportedSettings {
  keys: string
  with?: Capability
  without?: Capability
}

/** The policy keys that each queue type does not support, from `capabilities` in the Erlang module of the type. */
const unsupportedByQueueType: Partial<Record<string, readonly UnsupportedSettings[]>> = {
  classic: [
    {keys: 'max-age stream-max-segment-size-bytes initial-cluster-size delivery-limit dead-letter-strategy'},
    {keys: 'max-in-memory-length max-in-memory-bytes target-group-size', with: 'strictClassicPolicies'},
    {keys: selectorSettings, with: 'strictQueueArguments'},
    {keys: 'queue-leader-locator', without: 'classicLeaderLocator'},
  ],
  quorum: [
    {keys: `${classicOnlySettings} max-age stream-max-segment-size-bytes initial-cluster-size`},
    {keys: selectorSettings, with: 'strictQueueArguments'},
    {keys: 'message-ttl', without: 'quorumMessageTtl'},
    {keys: 'single-active-consumer', without: 'singleActiveConsumerPolicies'},
  ],
  stream: [
    {
      keys: `${classicOnlySettings} expires message-ttl dead-letter-exchange dead-letter-routing-key dead-letter-strategy`,
    },
    {keys: 'max-length max-in-memory-length max-in-memory-bytes overflow delivery-limit'},
    {keys: 'target-group-size', with: 'strictClassicPolicies'},
    {keys: selectorSettings, with: 'strictQueueArguments'},
    {keys: 'single-active-consumer', without: 'singleActiveConsumerPolicies'},
  ],
}

const unsupportedSettingsCache = new Map<string, Set<string>>()

const listUnsupportedSettings = (type: string, version: string): Set<string> =>
  unsupportedSettingsCache.getOrInsertComputed(`${type} ${version}`, () => {
    const groups = (unsupportedByQueueType[type] ?? []).filter(
      (group) => (!group.with || supports(version, group.with)) && !(group.without && supports(version, group.without)),
    )
    return new Set(groups.flatMap(({keys}) => keys.split(' ')))
  })
