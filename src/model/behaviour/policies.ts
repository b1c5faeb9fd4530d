import {groupValues} from '../../lib/collections.ts'
import {isSameJson, type Json, type JsonObject, toCanonicalJson} from '../../lib/json.ts'
import {formatList} from '../../lib/text.ts'
import {joinPatterns, toExactPattern} from '../byte_pattern.ts'
import {supports} from '../capabilities.ts'
import {
  type EffectivePolicy,
  findUnsupportedSettings,
  isApplicable,
  mergeDefinitions,
  type PolicyRules,
  resolveEffectivePolicy,
} from '../effective_policy.ts'
import {isRejectedKey, type NamedPolicy} from '../policy.ts'
import {backlogLimits} from '../retention.ts'
import {
  listChangedSettings,
  listPossiblePolicies,
  type QueueDefinition,
  type QueueState,
  resolveQueueSettings,
} from './settings.ts'

/** A queue's current state, and its definition after a conversion or migration. */
export interface QueueTransition {
  before: QueueState
  after: QueueDefinition
}

export interface TargetVhost {
  vhost: string
  /** The current or planned policies of the virtual host that will contain the converted or migrated queues. */
  rules: PolicyRules
  /** The queues that already exist, with their types before any conversion. No added policy may apply to them. */
  existingQueues: readonly QueueDefinition[]
  /** Whether the new policies should also cover queues that are declared later, as when a whole virtual host is converted. */
  includesFutureQueues: boolean
}

/**
 * Returns the policies to add so that queues keep their settings after a conversion or migration: adapted copies of the
 * old policies, and then policies with exact queue names. They are needed because a queue ignores a whole policy if its
 * type does not support one of the keys. `compareSettings` reports the settings that no policy can preserve.
 */
export function derivePreservingPolicies(transitions: readonly QueueTransition[], target: TargetVhost): NamedPolicy[] {
  let {rules} = target
  const addIfHarmless = (policies: readonly NamedPolicy[]) => {
    const extendedRules = addPolicies(rules, policies)
    const isAffected = (queue: QueueDefinition) =>
      listPossiblePolicies({queue, rules: extendedRules}).some(({policy}) => policy && policies.includes(policy))
    if (policies.length > 0 && !target.existingQueues.some(isAffected)) rules = extendedRules
  }
  const goals = transitions
    .filter(({after}) => after.type !== 'stream')
    .map((transition) => toGoal(transition, target.rules))
    .filter((goal) => !hasPolicyPerType(goal, target.rules))

  for (const group of groupValues(goals, ({before, after}) => `${before.queue.type} ${after.type}`))
    addIfHarmless(copyPolicies(group, {...target, rules}))
  const remainingGoals = goals.filter((goal) => !isMet(goal, rules))
  for (const group of groupValues(remainingGoals, ({after, definition}) => toCanonicalJson([after.type, definition])))
    for (const {pattern, items} of joinPatterns(group, ({after}) => toExactPattern(after.name)))
      addIfHarmless([nameQueues(items, pattern, {...target, rules})])
  return rules.policies.slice(target.rules.policies.length)
}

/** Returns notes for the user, without full stops, about the policies that were added to preserve the settings of queues. */
export function describePreservingPolicies(policies: readonly NamedPolicy[]): string[] {
  if (policies.length === 0) return []
  const names = formatList([...new Set(policies.map(({name}) => JSON.stringify(name)))], 5)
  return [`the queues keep their settings through ${names}; add the new policies to your definitions files`]
}

interface Goal extends QueueTransition {
  /** The policy that applied to the queue before. */
  source: NamedPolicy | undefined
  /** The policy definition under which the queue keeps as many of its settings as possible. */
  definition: JsonObject
}

type Goals = [Goal, ...Goal[]]

function toGoal({before, after}: QueueTransition, rules: PolicyRules): Goal {
  const [effective] = listPossiblePolicies(before) as [EffectivePolicy]
  const definition = buildPreservingDefinition(
    {queue: before.queue, effective, version: before.rules.version},
    {queue: after, effective: resolveFor(after, rules), version: rules.version},
  )
  return {before, after, source: effective.policy, definition}
}

const resolveFor = ({name, type}: QueueDefinition, rules: PolicyRules) =>
  resolveEffectivePolicy({queue: name, type}, rules)

const addPolicies = (rules: PolicyRules, policies: readonly NamedPolicy[]): PolicyRules => ({
  ...rules,
  policies: [...rules.policies, ...policies],
})

const priorityOf = (policy: NamedPolicy): number => Number(policy.priority)

/** A user-written `quorum_queues` policy with the same pattern means that the user has chosen the new settings. */
function hasPolicyPerType({source, after}: Goal, rules: PolicyRules): boolean {
  const next = resolveFor(after, rules).policy
  const isPair = source?.['apply-to'] === 'classic_queues' && next?.['apply-to'] === 'quorum_queues'
  return isPair && source.pattern === next.pattern && !next.name.startsWith(`${source.name}-quorum`)
}

function isMet({after: queue, definition}: Goal, rules: PolicyRules): boolean {
  return listPossiblePolicies({queue, rules}).every((actual) => {
    const desired = mergeDefinitions(definition, actual.operatorPolicy?.definition ?? {})
    const [from, to] = [desired, actual.definition].map((each) => resolveQueueSettings(queue, each, rules.version))
    return isSameJson(from, to)
  })
}

/**
 * Adapts copies of the policies to the new type of `goals`, which all have the same old and new type. The priority
 * order is kept even for policies that match no queue yet, since they may match a later one. Returns none if a copy
 * might override a policy that applies only to the new type.
 */
function copyPolicies(goals: Goals, target: TargetVhost): NamedPolicy[] {
  const [{before, after}] = goals
  const {version} = target.rules
  const appliesTo = (type: string, rules: PolicyRules) => (policy: NamedPolicy) =>
    isApplicable({queue: '', type}, policy, rules.version)
  const sources = before.rules.policies
    .filter(appliesTo(before.queue.type, before.rules))
    .sort((a, b) => priorityOf(a) - priorityOf(b))
  const applicable = target.rules.policies.filter(appliesTo(after.type, target.rules))
  const copies: {source: NamedPolicy; copy: NamedPolicy}[] = []
  let {rules} = target
  const considerCopy = (source: NamedPolicy, priority: number, isRequired: boolean) => {
    const draft = {...source, priority, definition: copyDefinition(source, goals[0], version)}
    const copy = completePolicy(draft, after.type, {...target, rules})
    const extendedRules = addPolicies(rules, [copy])
    const isHelped = (goal: Goal) =>
      (goal.source?.name ?? catchAll.name) === source.name && !isMet(goal, rules) && isMet(goal, extendedRules)
    if (!isRequired && !goals.some(isHelped)) return
    copies.push({source, copy})
    rules = extendedRules
  }

  // Stands for the lack of a policy. Its priority leaves room for a policy that names queues, below the default of 0.
  const lowestPriority = Math.min(0, ...[...sources, ...applicable].map(priorityOf)) - 2
  const catchAll = {
    vhost: target.vhost,
    name: 'default',
    pattern: '.*',
    'apply-to': 'queues',
    definition: {},
    priority: lowestPriority,
  }
  if (target.includesFutureQueues) considerCopy(catchAll, lowestPriority, false)
  for (const source of sources) {
    const isBelow = (policy: NamedPolicy) => priorityOf(policy) < priorityOf(source)
    const lowerCopies = copies.filter((each) => isBelow(each.source)).map(({copy}) => copy)
    const minPriority = Math.max(...lowerCopies.map(priorityOf)) + 1
    const stillApplies = applicable.some(({name}) => name === source.name)
    const matters = Object.keys(copyDefinition(source, goals[0], version)).length > 0 || applicable.some(isBelow)
    const isOverridden = stillApplies
      ? priorityOf(source) < minPriority
      : lowerCopies.length > 0 || (target.includesFutureQueues && matters)
    // Before 3.12, a policy cannot select a queue type. Classic queues keep the source, which has a higher priority.
    const offset = supports(version, 'policiesByQueueType') ? Number(stillApplies) : -1
    considerCopy(source, Math.max(minPriority, priorityOf(source) + offset), isOverridden)
  }
  const highestPriority = Math.max(...copies.map(({copy}) => priorityOf(copy)))
  const isForNewTypeOnly = ({name}: NamedPolicy) => !sources.some((source) => source.name === name)
  const overridesOthers = applicable.some((policy) => isForNewTypeOnly(policy) && priorityOf(policy) <= highestPriority)
  return overridesOthers ? [] : copies.map(({copy}) => copy)
}

/** Queue arguments and operator policies are ignored, because many queues share the copy. */
function copyDefinition(source: NamedPolicy, {before, after}: Goal, version: string): JsonObject {
  const govern = (queue: QueueDefinition, policy: NamedPolicy | undefined) => ({
    queue: {...queue, arguments: {}},
    effective: {policy, operatorPolicy: undefined, definition: policy?.definition ?? {}},
  })
  return buildPreservingDefinition(
    {...govern(before.queue, source), version: before.rules.version},
    {...govern(after, undefined), version},
  )
}

/**
 * Returns a policy for the exact names in `goals`, with the lowest priority that works, so that users can override it.
 */
function nameQueues(goals: Goals, pattern: string, target: TargetVhost): NamedPolicy {
  const [{source, after, definition}] = goals
  const competitors = goals.flatMap((goal) => resolveFor(goal.after, target.rules).policy ?? [])
  const draft = {
    name: goals.length === 1 ? after.name : (source?.name ?? 'converted'),
    pattern,
    priority: competitors.length > 0 ? Math.max(...competitors.map(priorityOf)) + 1 : -1,
    definition,
  }
  return completePolicy(draft, after.type, target)
}

/** These have no effect, whatever the arguments, and stand in for an empty definition, which the broker rejects. */
const neutralDefinitions: Readonly<Record<string, JsonObject>> = {
  classic: {overflow: 'drop-head'},
  quorum: {'max-in-memory-length': 0},
}

function completePolicy(
  {name: baseName, pattern, priority, definition}: Omit<NamedPolicy, 'vhost' | 'apply-to'>,
  type: string,
  {vhost, rules}: TargetVhost,
): NamedPolicy {
  const usedNames = new Set(rules.policies.map((policy) => policy.name))
  let name = `${baseName}-${type}`
  for (let suffix = 2; usedNames.has(name); suffix++) name = `${baseName}-${type}-${suffix}`
  return {
    vhost,
    name,
    pattern,
    'apply-to': supports(rules.version, 'policiesByQueueType') ? `${type}_queues` : 'queues',
    definition: Object.keys(definition).length > 0 ? definition : (neutralDefinitions[type] ?? {}),
    priority,
  }
}

interface GovernedQueue {
  queue: QueueDefinition
  effective: EffectivePolicy
  version: string
}

/** These go into the policy if they would change, even if they came from an argument, operator policy or default. */
const correctableSettings = [...backlogLimits, 'delivery-limit', 'overflow']

/** @param after the new queue, with the policies that it would otherwise get */
function buildPreservingDefinition(before: GovernedQueue, after: GovernedQueue): JsonObject {
  const {queue, version} = after
  const isSupported = (key: string, type: string) =>
    findUnsupportedSettings({definition: {[key]: 0}}, type, version).length === 0
  const entriesOf = ({effective}: GovernedQueue) => Object.entries(effective.policy?.definition ?? {})
  const definition: Record<string, Json> = Object.fromEntries([
    // Keys that the old type does not support, such as a delivery limit, can only be meant for the new type.
    ...entriesOf(after).filter(([key]) => !isSupported(key, before.queue.type)),
    ...entriesOf(before).filter(([key]) => isSupported(key, queue.type) && !isRejectedKey(key, version)),
  ])

  const from = resolveQueueSettings(before.queue, before.effective.definition, before.version)
  const operatorDefinition = after.effective.operatorPolicy?.definition ?? {}
  for (const name of correctableSettings.filter((key) => isSupported(key, queue.type))) {
    const to = resolveQueueSettings(queue, mergeDefinitions(definition, operatorDefinition), version)
    if (!listChangedSettings(from, to).includes(name)) continue
    if (from[name] !== undefined) definition[name] = from[name]
    else if (name === 'delivery-limit' && supports(version, 'defaultDeliveryLimit')) definition[name] ??= -1
  }
  // A quorum queue would ignore reject-publish-dlx, and drop its oldest messages.
  if (queue.type === 'quorum' && definition.overflow === 'reject-publish-dlx') definition.overflow = 'reject-publish'
  return definition
}
