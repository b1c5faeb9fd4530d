import {toExactPattern} from '../../client/api/byte_pattern.js'
import {
  type EffectivePolicy,
  findUnsupportedSettings,
  mergeDefinitions,
  type PolicyRules,
  resolveEffectivePolicy,
} from '../../client/api/effective_policy.js'
import {isRejectedKey, type NamedPolicy} from '../../client/api/policies.js'
import {backlogLimits} from '../../client/api/retention.js'
import {supports} from '../../client/capabilities.js'
import {groupValues} from '../../lib/collections.js'
import {type Json, type JsonObject, toCanonicalJson} from '../../lib/json.js'
import {formatList} from '../../lib/text.js'
import {
  listChangedSettings,
  listPossiblePolicies,
  type QueueDefinition,
  type QueueState,
  resolveQueueSettings,
} from './settings.js'
/** A queue as it is, and the definition that it gets. */
export interface QueueTransition {
  before: QueueState
  after: QueueDefinition
}

export interface TargetVhost {
  vhost: string
  /** The policies that the virtual host has, or is about to get. */
  rules: PolicyRules
  /** The queues that the new policies must not affect. */
  existingQueues: readonly QueueDefinition[]
  /** Whether queues that clients declare later should get the same defaults, because the whole virtual host changes. */
  includesFutureQueues: boolean
}

/** PCRE limits the size of a compiled pattern to 64 KiB. */
const maxNamesPerPattern = 100

/**
 * Returns the additional policies under which queues keep their settings when they get another type or move to another
 * version. Without them, a queue would ignore a policy that has a key which its type does not support, and get the next
 * one.
 *
 * A policy is copied with its pattern if that affects no existing queue. The queues that such a copy does not suit get a
 * policy that names them. What no policy can preserve is left to `compareSettings`.
 */
export function derivePreservingPolicies(transitions: readonly QueueTransition[], target: TargetVhost): NamedPolicy[] {
  const builder = new PolicyBuilder(target)
  const goals = transitions
    .filter((transition) => transition.after.type !== 'stream' && !hasPolicyPerType(transition, target.rules))
    .map((transition) => toGoal(transition, target.rules))

  const sourceGroups = groupValues(goals, ({source, queue}) => JSON.stringify([source?.name, queue.type]))
  // A copy may also match the queues of a policy with a higher priority, which then needs a copy too.
  for (const group of sourceGroups.sort(([a], [b]) => priorityOf(a.source) - priorityOf(b.source))) builder.copy(group)

  const remainingGoals = goals.filter((goal) => !isMet(goal, builder.rules))
  for (const group of groupValues(remainingGoals, ({queue, definition}) => toCanonicalJson([queue.type, definition])))
    for (let start = 0; start < group.length; start += maxNamesPerPattern)
      builder.addForNames(group.slice(start, start + maxNamesPerPattern) as Goals)
  return builder.policies
}

/** Explains the result of `derivePreservingPolicies` to the user, in sentences without a full stop. */
export function describePreservingPolicies(policies: readonly NamedPolicy[]): string[] {
  if (policies.length === 0) return []
  const names = formatList([...new Set(policies.map(({name}) => JSON.stringify(name)))], 5)
  const notes = [
    `the queues keep their settings through ${names}: add that to your definitions, and change limits there`,
  ]
  if (policies.some(({definition}) => definition['delivery-limit'] === -1))
    notes.push(
      'delivery-limit: -1 disables the default limit of 20, after which a quorum queue drops a requeued message',
    )
  return notes
}

/** The policy that one queue needs. */
interface Goal {
  transition: QueueTransition
  queue: QueueDefinition
  /** The policy that it had. */
  source: NamedPolicy | undefined
  /** A definition that preserves as many settings as possible. */
  definition: JsonObject
}

type Goals = [Goal, ...Goal[]]

const priorityOf = (policy: NamedPolicy | undefined): number => Number(policy?.priority ?? Number.MIN_SAFE_INTEGER)

const resolveFor = ({name, type}: QueueDefinition, rules: PolicyRules) =>
  resolveEffectivePolicy({queue: name, type}, rules)

const toGoal = (transition: QueueTransition, rules: PolicyRules): Goal => ({
  transition,
  queue: transition.after,
  source: listPossiblePolicies(transition.before)[0]?.policy,
  definition: buildDefinition(transition, rules),
})

/** Whoever has two policies for the same names, one per queue type, has chosen the settings of the new queue. */
function hasPolicyPerType({before, after}: QueueTransition, rules: PolicyRules): boolean {
  const [source, next] = [listPossiblePolicies(before)[0]?.policy, resolveFor(after, rules).policy]
  const isPair = source?.['apply-to'] === 'classic_queues' && next?.['apply-to'] === 'quorum_queues'
  return isPair && source.pattern === next.pattern && !isDerivedFrom(next, source)
}

const isDerivedFrom = (policy: NamedPolicy, source: NamedPolicy) => policy.name.startsWith(`${source.name}-quorum`)

/** The settings that can also come from an argument, an operator policy or a default, where a policy can correct them. */
const correctableSettings = [...backlogLimits, 'delivery-limit', 'overflow']

function buildDefinition({before, after}: QueueTransition, rules: PolicyRules): JsonObject {
  const {version} = rules
  const [old] = listPossiblePolicies(before) as [EffectivePolicy]
  const next = resolveFor(after, rules)
  const oldDefinition = old.policy?.definition ?? {}
  const unsupportedKeys = findUnsupportedSettings({definition: oldDefinition}, after.type, version)
  // Such as a delivery limit: the user can only have meant them for queues of the new type.
  const additionalKeys = next.policy ? findUnsupportedSettings(next.policy, before.queue.type, version) : []
  const definition: Record<string, Json> = Object.fromEntries([
    ...Object.entries(next.policy?.definition ?? {}).filter(([key]) => additionalKeys.includes(key)),
    ...Object.entries(oldDefinition).filter(([key]) => !unsupportedKeys.includes(key) && !isRejectedKey(key, version)),
  ])

  const from = resolveQueueSettings(before.queue, old.definition, before.rules.version)
  const resolve = () =>
    resolveQueueSettings(after, mergeDefinitions(definition, next.operatorPolicy?.definition ?? {}), version)
  for (const name of correctableSettings) {
    const isSupported = findUnsupportedSettings({definition: {[name]: 0}}, after.type, version).length === 0
    if (!isSupported || !listChangedSettings(from, resolve()).includes(name)) continue
    if (from[name] !== undefined) definition[name] = from[name]
    else if (name === 'delivery-limit' && supports(version, 'defaultDeliveryLimit')) definition[name] ??= -1
  }
  // A quorum queue would ignore it, and drop its oldest messages.
  if (after.type === 'quorum' && definition.overflow === 'reject-publish-dlx') definition.overflow = 'reject-publish'
  return definition
}

/** Whether a queue has the settings that its goal would give it, whichever of several equal policies the broker picks. */
function isMet({queue, definition}: Goal, rules: PolicyRules): boolean {
  return listPossiblePolicies({queue, rules}).every((actual) => {
    const desired = mergeDefinitions(definition, actual.operatorPolicy?.definition ?? {})
    const [from, to] = [desired, actual.definition].map((each) => resolveQueueSettings(queue, each, rules.version))
    return toCanonicalJson(from) === toCanonicalJson(to)
  })
}

/** The broker rejects an empty definition. These have no effect on a queue of the type, whatever its arguments are. */
const neutralDefinitions: Readonly<Record<string, JsonObject>> = {
  classic: {overflow: 'drop-head'},
  quorum: {'max-in-memory-length': 0},
}

/** Collects policies, each of which helps a queue and leaves all existing queues as they are. */
class PolicyBuilder {
  readonly policies: NamedPolicy[] = []
  /** Includes `policies`. */
  rules: PolicyRules

  constructor(private readonly target: TargetVhost) {
    this.rules = target.rules
  }

  /** Copies the policy that the queues had. Queues without one get a catch-all policy if future queues are included. */
  copy(goals: Goals): void {
    const [{source, queue, transition}] = goals
    if (!source && !this.target.includesFutureQueues) return
    // The copy also applies to future queues, so it must not depend on the arguments or operator policy of this one.
    const {before} = transition
    const definition = buildDefinition(
      {
        before: {queue: {...before.queue, arguments: {}}, rules: {...before.rules, operatorPolicies: []}},
        after: {...queue, arguments: {}},
      },
      {...this.target.rules, operatorPolicies: []},
    )
    // Leaves room for a policy that names queues, below the default priority of 0.
    const lowestPriority = Math.min(0, ...this.rules.policies.map(priorityOf)) - 2
    // Before 3.12, a policy cannot select a queue type. Classic queues keep the source, which has a higher priority.
    const offsets = supports(this.rules.version, 'policiesByQueueType') ? [0, 1] : [-1]
    const priorities = source ? offsets.map((offset) => priorityOf(source) + offset) : [lowestPriority]
    const {name = 'default', pattern = '.*'} = source ?? {}
    priorities.some((priority) => this.#tryToAdd(goals, {name, pattern, priority, definition}))
  }

  /** Adds a policy for exactly these queues, with the lowest priority that works, so that later policies can override it. */
  addForNames(goals: Goals): void {
    const [{source, queue, definition}] = goals
    const competitors = goals.flatMap((goal) => resolveFor(goal.queue, this.rules).policy ?? [])
    this.#tryToAdd(goals, {
      name: goals.length === 1 ? queue.name : (source?.name ?? 'converted'),
      pattern: goals.map((goal) => toExactPattern(goal.queue.name)).join('|'),
      priority: competitors.length > 0 ? Math.max(...competitors.map(priorityOf)) + 1 : -1,
      definition,
    })
  }

  #tryToAdd(goals: Goals, draft: Omit<NamedPolicy, 'vhost' | 'apply-to'>): boolean {
    const [{queue}] = goals
    const policy: NamedPolicy = {
      vhost: this.target.vhost,
      name: this.#toUnusedName(`${draft.name}-${queue.type}`),
      pattern: draft.pattern,
      'apply-to': supports(this.rules.version, 'policiesByQueueType') ? `${queue.type}_queues` : 'queues',
      definition: Object.keys(draft.definition).length > 0 ? draft.definition : (neutralDefinitions[queue.type] ?? {}),
      priority: draft.priority,
    }
    const rules = {...this.rules, policies: [...this.rules.policies, policy]}
    const isAffected = (existing: QueueDefinition) =>
      listPossiblePolicies({queue: existing, rules}).some((candidate) => candidate.policy === policy)
    const isHelpful = goals.some((goal) => !isMet(goal, this.rules) && isMet(goal, rules))
    if (!isHelpful || this.target.existingQueues.some(isAffected)) return false
    this.policies.push(policy)
    this.rules = rules
    return true
  }

  #toUnusedName(name: string): string {
    const isUsed = (candidate: string) => this.rules.policies.some((policy) => policy.name === candidate)
    let candidate = name
    for (let suffix = 2; isUsed(candidate); suffix++) candidate = `${name}-${suffix}`
    return candidate
  }
}
