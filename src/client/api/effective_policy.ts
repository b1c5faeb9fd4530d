import {byBytes} from '../../lib/byte_order.js'
import {ToolError} from '../../lib/errors.js'
import type {Json, JsonObject} from '../../lib/json.js'
import {compileBytePattern} from './byte_pattern.js'
import type {NamedPolicy} from './policies.js'
import {isAtLeast} from './versions.js'

/** What policies look at: the name, and of a queue also its type. Neither needs to exist. */
export type Target = {queue: string; type: string} | {exchange: string}

/** The policies of one virtual host, and the release of the broker, such as `4.0.5`, whose rules decide between them. */
export interface PolicyRules {
  policies: readonly NamedPolicy[]
  operatorPolicies: readonly NamedPolicy[]
  release: string
}

export interface EffectivePolicy {
  policy: NamedPolicy | undefined
  operatorPolicy: NamedPolicy | undefined
  /** What both set together, like `effective_policy_definition` of a queue. Arguments of the queue are not in it. */
  definition: JsonObject
}

/** Finds out which policy and operator policy the broker applies to a queue or an exchange, and what they set. */
export const effectivePolicy = (target: Target, rules: PolicyRules): EffectivePolicy =>
  possiblePolicies(target, rules)[0] as EffectivePolicy

/**
 * Like `effectivePolicy`, but returns every answer that is possible. There are several if policies of the same priority
 * match, between which the broker chooses by no rule, or if a pattern cannot be read.
 */
export function possiblePolicies(
  target: Target,
  {policies, operatorPolicies, release}: PolicyRules,
): EffectivePolicy[] {
  const operators = listPossible(operatorPolicies, target, release)
  return listPossible(policies, target, release).flatMap((policy) =>
    operators.map((operatorPolicy) => ({
      policy,
      operatorPolicy,
      definition: merge(policy?.definition ?? {}, operatorPolicy?.definition ?? {}),
    })),
  )
}

/**
 * Lists the policies that match, the highest priority first. Only the first one is in effect. Those of the same priority are
 * sorted by name.
 *
 * @throws ToolError (65) for a pattern that cannot be read
 */
export const listMatching = (all: readonly NamedPolicy[], target: Target, release: string): NamedPolicy[] =>
  all
    .filter((policy) => isFor(target, policy, release) && compileBytePattern(policy.pattern)(nameOf(target)))
    .sort(byPriority)

/** Each of these may be the one in effect; `undefined` stands for none. */
function listPossible(all: readonly NamedPolicy[], target: Target, release: string): (NamedPolicy | undefined)[] {
  const found: NamedPolicy[] = []
  let certain: NamedPolicy | undefined
  for (const {policy, isMatch} of prepare(all)) {
    if (certain && Number(policy.priority) < Number(certain.priority)) break
    if (isMatch?.(nameOf(target)) === false || !isFor(target, policy, release)) continue
    found.push(policy)
    if (isMatch) certain ??= policy
  }
  return certain ? found : [...found, undefined]
}

const nameOf = (target: Target) => ('queue' in target ? target.queue : target.exchange)

interface Prepared {
  policy: NamedPolicy
  /** Missing for a pattern that cannot be read. */
  isMatch: ((name: string) => boolean) | undefined
}

const prepared = new WeakMap<readonly NamedPolicy[], Prepared[]>()

/** Sorts and compiles policies, once for all queues that they are compared with. */
function prepare(all: readonly NamedPolicy[]): Prepared[] {
  const known = prepared.get(all)
  if (known) return known
  const sorted = all.toSorted(byPriority).map((policy) => ({policy, isMatch: compileIfReadable(policy.pattern)}))
  prepared.set(all, sorted)
  return sorted
}

function compileIfReadable(pattern: string): Prepared['isMatch'] {
  try {
    return compileBytePattern(pattern)
  } catch (error) {
    if (error instanceof ToolError) return undefined
    throw error
  }
}

const byPriority = (one: NamedPolicy, other: NamedPolicy) =>
  Number(other.priority) - Number(one.priority) || byBytes(one.name, other.name)

/** Whether a policy applies to such objects at all, whatever their names. */
const isFor = (target: Target, policy: NamedPolicy, release: string): boolean =>
  isMeantFor(target, policy) && ('exchange' in target || findForeignSettings(policy, target.type, release).length === 0)

function isMeantFor(target: Target, {'apply-to': to}: NamedPolicy): boolean {
  if ('exchange' in target) return to === 'all' || to === 'exchanges'
  return to === 'all' || to === 'queues' || to === typeTargets[target.type]
}

/** Lists the settings that a type of queue does not support. A single one switches the whole policy off for such queues. */
export function findForeignSettings(
  {definition}: Pick<NamedPolicy, 'definition'>,
  type: string,
  release: string,
): string[] {
  const foreign = listUnsupportedSettings(type, release)
  return Object.keys(definition).filter((setting) => foreign.has(setting))
}

/** A setting that a type of queue does not support, or another policy that is in effect. */
export type Obstacle = {setting: string} | {policy: NamedPolicy}

/**
 * Finds out why a policy does nothing for a queue that it matches: it has a setting that such queues do not support, or
 * another policy is in effect. Nothing if it does not match, or is in effect itself.
 */
export function findObstacle(
  policy: NamedPolicy,
  queue: {name: string; type: string},
  rules: PolicyRules,
): Obstacle | undefined {
  const target = {queue: queue.name, type: queue.type}
  if (!isMeantFor(target, policy) || !compileIfReadable(policy.pattern)?.(queue.name)) return undefined
  const [setting] = findForeignSettings(policy, queue.type, rules.release)
  if (setting !== undefined) return {setting}
  const other = effectivePolicy(target, rules).policy
  return other && other !== policy ? {policy: other} : undefined
}

const typeTargets: Partial<Record<string, string>> = {
  classic: 'classic_queues',
  quorum: 'quorum_queues',
  stream: 'streams',
  rabbit_mqtt_qos0_queue: 'qos0_queues',
}

/** An operator policy limits what a policy sets. Where a value is no limit, that of the operator counts. */
function merge(own: JsonObject, operator: JsonObject): JsonObject {
  const both = Object.entries(operator).map(([name, limit]): [string, Json] => {
    const value = own[name]
    if (value === undefined) return [name, limit]
    // From 4.0 on a negative delivery limit is none.
    const isLargest = name === 'target-group-size' || (name === 'delivery-limit' && [value, limit].some(isNegative))
    if (!isLargest && !smallestCounts.has(name)) return [name, limit]
    return [name, Number(value) > Number(limit) === isLargest ? value : limit]
  })
  return {...own, ...Object.fromEntries(both)}
}

const isNegative = (value: Json) => Number(value) < 0

const smallestCounts = new Set([
  'message-ttl',
  'expires',
  'max-length',
  'max-length-bytes',
  'max-in-memory-length',
  'max-in-memory-bytes',
  'delivery-limit',
])

/** Policy settings that a type of queue does not support, by release. Taken from `capabilities` of its Erlang module. */
interface UnsupportedSettings {
  always: string
  since: Record<string, string>
  before: Record<string, string>
}

const selectors = 'selector-fields selector-field-max-bytes'
const classicOnly =
  'max-priority queue-mode queue-master-locator ha-mode ha-params ha-sync-mode ha-sync-batch-size ha-promote-on-shutdown ha-promote-on-failure'

const unsupported: Partial<Record<string, UnsupportedSettings>> = {
  classic: {
    always: 'max-age stream-max-segment-size-bytes initial-cluster-size delivery-limit dead-letter-strategy',
    since: {'3.12.7': 'max-in-memory-length max-in-memory-bytes target-group-size', '4.3': selectors},
    before: {'4.0': 'queue-leader-locator'},
  },
  quorum: {
    always: `${classicOnly} max-age stream-max-segment-size-bytes initial-cluster-size`,
    since: {'4.3': selectors},
    before: {'4.2': 'single-active-consumer'},
  },
  stream: {
    always: `${classicOnly} expires message-ttl dead-letter-exchange dead-letter-routing-key dead-letter-strategy max-length max-in-memory-length max-in-memory-bytes overflow delivery-limit`,
    since: {'3.12.7': 'target-group-size', '4.3': selectors},
    before: {'4.2': 'single-active-consumer'},
  },
}

const known = new Map<string, Set<string>>()

/** A policy with an unsupported setting does not apply to the queue at all. */
function listUnsupportedSettings(type: string, release: string): Set<string> {
  const key = `${type} ${release}`
  const found = known.get(key)
  if (found) return found
  const {always = '', since = {}, before = {}} = unsupported[type] ?? {}
  const added = Object.entries(since).flatMap(([from, names]) => (isAtLeast(release, from) ? [names] : []))
  const dropped = Object.entries(before).flatMap(([until, names]) => (isAtLeast(release, until) ? [] : [names]))
  const settings = new Set([always, ...added, ...dropped].flatMap((names) => names.split(' ')))
  known.set(key, settings)
  return settings
}
