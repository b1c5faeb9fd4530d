import {describeUnwritable} from '../../../client/table_values.ts'
import {isObject, type JsonObject} from '../../../lib/json.ts'
import type {BehaviourChange} from '../../../model/behaviour/change.ts'
import type {EffectiveSettings} from '../../../model/behaviour/settings.ts'
import {describeMissing} from '../../../model/capabilities.ts'
import type {Count} from '../../../model/queue_counts.ts'
import {listItemFeatures} from '../../../model/required_features.ts'
import type {Risk} from '../../../model/risks/risk.ts'
import type {ItemRef} from '../../replace/item.ts'
import type {UnfinishedRun} from '../../replace/recovery.ts'
import type {ResourceRef} from '../../state/counts.ts'
import {binding, operatorPolicy, permission, policy, queue, sortByKindAndName, user, vhost} from '../kinds/index.ts'
import {
  type DefinitionItem,
  isDefaultValue,
  isInVhost,
  itemKeyOf,
  type Kind,
  nameOf,
  toDefinition,
} from '../kinds/kind.ts'
import {isInternalShovel} from '../kinds/parameters.ts'
import {type Difference, listDifferences} from '../kinds/values.ts'
import type {DesiredItem, DesiredState} from '../load/desired_state.ts'
import type {Override} from '../load/overrides.ts'
import {findSecrets} from '../load/secrets.ts'
import {
  createMissingDependencyError,
  describeIgnoredBindings,
  findMissingDependency,
  listDependencies,
  listNeeded,
} from './dependencies.ts'
import type {LiveState} from './live_state.ts'

export type ChangeAction = 'create' | 'update' | 'replace' | 'delete'

/** The command-line options, without dashes, that a change can require before it is applied. */
export const requiredFlags = ['replace', 'disconnect', 'allow-data-loss', 'ignore-clients'] as const

export type RequiredFlag = (typeof requiredFlags)[number]

/** One change that moves the live state toward the desired state. `Outcomes` records its result. */
export type Change = Readonly<{
  action: ChangeAction
  kind: Kind
  /** The desired definition of the object, or its current one for a deletion. */
  item: JsonObject
  redactedItem?: DefinitionItem['redactedItem']
  /** The current definition of the object on the broker, if it exists. */
  live?: JsonObject
  differences: readonly Difference[]
  isSecret: DesiredItem['isSecret']
  /** Why the change cannot be applied: the broker would reject it, or rmqctl cannot make it safely. */
  blocker?: string | undefined
  effects: Effects
}>

/** What a change does besides changing its object. Empty until the plan has been analysed. */
export type Effects = Readonly<{
  /** The number of messages in the affected queue or virtual host. */
  messages?: Count
  consumers?: Count
  /** Why the affected queue, or one in the affected virtual host, is unavailable: for example, its node is down. */
  outage?: string | undefined
  /** The identities (`itemKeyOf`) of all objects in a virtual host that is being deleted. */
  contents?: ReadonlySet<string>
  /**
   * The number of queues in a deleted virtual host. For a policy, the number of queues that it applies to before or
   * after the plan, not counting those that the plan creates or deletes.
   */
  queues?: number
  /**
   * The users to block during a replacement, never rmqctl's own. An empty array means that only that user's clients are
   * interrupted, which still needs `--disconnect`.
   */
  blockedUsers?: string[]
  /** Whether `blockedUsers` has users only because they may write to a default exchange that is in use. */
  blocksPermittedUsers?: boolean
  /** Why that default exchange counts as in use whatever its counter says, as a clause. */
  blindSpot?: string | undefined
  /** The connected users whom the broker disconnects, because they are deleted or their permissions change. */
  disconnectedUsers?: string[]
  /** Whether clients may consume from a replaced queue or poll it, so that disconnecting them may requeue messages. */
  hasReceivers?: boolean
  /** The user who gets all permissions in a new virtual host by creating it. */
  grantee?: string
  /**
   * The queues that dead-letter to a replaced queue through the default exchange and have clients in `blockedUsers`, each with
   * the number of its consumers that are blocked.
   */
  blockedSources?: ReadonlyMap<string, number>
  /** The shovels that are deleted while a queue is replaced, and then restored. */
  shovels?: ResourceRef[]
  /** Whether the virtual host of a replaced queue has AMQP 1.0 clients when the plan is made. */
  hadAmqp10Clients?: boolean
  /** Whether the queue is bound to its lasting exchange. That binding is not listed in `bindings`. */
  hasLastingExchange?: boolean
  /** The lasting exchange through which messages are moved back to a replaced queue. */
  returnExchange?: string
  /** Whether the change has a risk, and so needs `--allow-data-loss`. */
  hasRisk?: boolean
  /** How a replaced or migrated queue, or a virtual host with a new default type, will behave differently, beyond what `differences` shows. */
  behaviour?: BehaviourChange[]
  /** The settings that a replaced or migrated queue is expected to have. There are several if its policy is ambiguous. */
  expectedSettings?: EffectiveSettings[]
  /** The bindings that are deleted with the object. They are restored if it is replaced. */
  bindings?: JsonObject[]
  /** The exchanges that may go with a deleted object, and whose topic permissions are then set again. */
  restrictedExchanges?: string[]
}>

/** Returns a copy of a change with the given side effects merged into its `effects`. */
export const withEffects = (change: Change, effects: Effects): Change => ({
  ...change,
  effects: {...change.effects, ...effects},
})

/** Lists the command-line options, such as `replace`, that a change requires before it is applied. */
export function listNeeds({action, effects}: Change): RequiredFlag[] {
  const isNeeded = {
    replace: action === 'replace',
    disconnect: effects.blockedUsers !== undefined,
    'allow-data-loss': effects.hasRisk,
    'ignore-clients': effects.behaviour?.some(({impact}) => impact === 'clients'),
  }
  return requiredFlags.filter((flag) => isNeeded[flag])
}

/** Whether a change deletes a queue and declares it again. */
export const replacesQueue = ({kind, action}: Change): boolean => kind === queue && action === 'replace'

/** Whether a change gives an existing virtual host another default queue type. */
export const changesDefaultType = ({kind, action, differences}: Change): boolean =>
  kind === vhost && action === 'update' && differences.some(({path}) => path === 'default_queue_type')

/** Whether a replacement needs a temporary queue and shovels. An empty classic queue without bindings does not. */
export function movesMessages(change: Change): boolean {
  const {live, effects} = change
  const isBound = effects.hasLastingExchange === true || effects.bindings?.length !== 0
  return replacesQueue(change) && (live?.type !== 'classic' || effects.messages !== 0 || isBound)
}

/** Whether an object type (`Kind`) is `policy` or `operatorPolicy`. */
export const isPolicyKind = (kind: Kind): boolean => kind === policy || kind === operatorPolicy

/** Whether a risk concerns the queue or exchange of a change, or the virtual host that it deletes. */
export const isRiskOf = ({kind, action, item}: Change, risk: Risk): boolean =>
  kind === vhost
    ? action === 'delete' && item.name === risk.vhost
    : item.name === risk.name && item.vhost === risk.vhost && kind.name === risk.kind

/** Whether a change is a replacement, except of a stream or an unavailable queue, which no shovel can drain. */
export const keepsMessages = ({action, live, effects}: Change): boolean =>
  action === 'replace' && live?.type !== 'stream' && effects.outage === undefined

/** Returns the virtual host that a change affects, or the string `'undefined'` if there is none, as for a user. */
export const vhostNameOf = ({kind, item}: Change): string => String(kind === vhost ? item.name : item.vhost)

/**
 * The part of a plan that finishes an interrupted replacement. Objects that the plan creates or replaces get its
 * definition. The others only get their messages and bindings back.
 */
export interface Recovery {
  run: UnfinishedRun
  /** The changes of the plan that create or replace the queues and exchanges whose replacement was interrupted. */
  changes: Map<ItemRef, Change>
  /** The users whose clients are blocked while the recovery applies its `changes`. */
  blockedUsers: string[]
  /** The default queue type that the interrupted replacement was going to set, if the current plan asks for it too. */
  defaultType: string | undefined
  /** What the recovery does besides applying `changes`, for display and without control characters. */
  steps: string[]
  needs: RequiredFlag[]
  /** The risks to the messages that the interrupted replacement left in temporary queues. */
  risks: Risk[]
}

export type Plan = Readonly<{
  /** The interrupted replacements to finish before any other change. */
  recoveries: Recovery[]
  /** The temporary and migration queues of rmqctl in the plan's virtual hosts. */
  internalQueues: readonly ResourceRef[]
  /** The quorum queues that already match the definitions files. They are still checked for having a running replica. */
  unchangedQuorumQueues: readonly DefinitionItem[]
  changes: readonly Change[]
  /** The risks that need `--allow-data-loss`. */
  risks: readonly Risk[]
  unchanged: number
  /** The number of unlisted objects that the plan keeps in the files' scopes; `'unknown'` if they were not read. */
  unmanaged: Count
  /** Whether adding `--prune` might delete objects that exist only on the broker. False if `--prune` was given. */
  isPrunable: boolean
  /** The unlisted virtual hosts, users and shovels that pruning keeps, because they are protected from deletion. */
  protectedItems: DefinitionItem[]
  /** The number of objects in the files that are ignored, because RabbitMQ or rmqctl manages them. */
  builtIn: number
  /** The number of bindings in an exported definitions file that are ignored, because their queue or exchange does not exist. */
  dangling: number
  /** Names those bindings, unless their queue had a name from the broker. */
  danglingNotes: string[]
  overrides: Override[]
}>

/** Whether applying a plan would write to the broker. */
export const hasWrites = ({recoveries, changes}: Plan): boolean => recoveries.length + changes.length > 0

export interface PruneOptions {
  prune?: boolean
  pruneUsers?: boolean
  pruneVhosts?: boolean
}

interface PlanOptions extends PruneOptions {
  /** The user that rmqctl authenticates as, which is never pruned. */
  username: string
  /** The versions of the running nodes, such as `4.0.5`. */
  versions: readonly string[]
  /** Whether the broker's objects were listed in full, rather than only those that the files name. */
  isComplete: boolean
  /** Whether an object is selected by `--only`. */
  isSelected: (kind: Kind, item: JsonObject) => boolean
}

/**
 * Compares the desired state with the live state. `analyseChanges` finds the effects and risks of the changes.
 *
 * @throws ToolError (65) if an object depends on one that is neither in the files nor on the broker. A binding in an
 *   export is ignored instead (`Plan.dangling`).
 */
export async function createPlan(desired: DesiredState, live: LiveState, options: PlanOptions): Promise<Plan> {
  const isSelected = ({kind, item}: DesiredItem) => options.isSelected(kind, item)
  const absent = [...desired.absent.values()].filter(isSelected)
  const validItems: DesiredItem[] = []
  const danglingItems: {each: DesiredItem; missing: DefinitionItem}[] = []
  for (const each of [...desired.present.values()].filter(isSelected)) {
    const missing = findMissingDependency(each, desired, live, options.versions)
    if (missing) danglingItems.push({each, missing})
    else validItems.push(each)
  }
  const invalidItems = danglingItems.filter(({each}) => !(each.isExported && each.kind === binding))
  if (invalidItems.length > 0) throw await createMissingDependencyError(invalidItems, desired)

  const comparisons = validItems.map((entry) => planChange(entry, live, options.versions))
  const changes = comparisons.filter((change) => change !== undefined)
  const unmanaged = findUnmanagedItems(desired, live, options)
  const prunedItems = unmanaged.filter((entry) => shouldPrune(entry, desired, live, options))
  const absentLiveItems = absent.flatMap(({kind, item}) => {
    const liveItem = live.find(kind, item)
    return liveItem ? [{kind, item: liveItem}] : []
  })
  const deletedItems = omitCascadingDeletions([...absentLiveItems, ...prunedItems])
  const allChanges = [...changes, ...deletedItems.map((each) => toDeletion(each, options.versions))]
  return {
    recoveries: [],
    internalQueues: live.internalQueues,
    unchangedQuorumQueues: validItems.filter(
      ({kind, item}, index) => kind === queue && !comparisons[index] && live.find(kind, item)?.type === 'quorum',
    ),
    changes: sortByKindAndName(allChanges),
    risks: [],
    unchanged: comparisons.length - changes.length,
    unmanaged: options.isComplete ? unmanaged.length - prunedItems.length : 'unknown',
    isPrunable:
      !options.prune &&
      (!options.isComplete || unmanaged.some((entry) => shouldPrune(entry, desired, live, {...options, prune: true}))),
    protectedItems: unmanaged.filter((entry) => isProtectedFromPrune(entry, options)),
    builtIn: desired.builtIn.filter(isSelected).length,
    dangling: danglingItems.length,
    danglingNotes: await describeIgnoredBindings(danglingItems),
    overrides: desired.overrides.filter(({target}) => options.isSelected(target.kind, target.item)),
  }
}

const toDeletion = ({kind, item}: DefinitionItem, versions: readonly string[]): Change => ({
  action: 'delete',
  kind,
  item,
  live: item,
  differences: [],
  isSecret: () => false,
  blocker: versions.map((version) => kind.findRemovalBlocker?.(item, version)).find(Boolean),
  effects: {},
})

function planChange(entry: DesiredItem, state: LiveState, versions: readonly string[]): Change | undefined {
  const {kind, item, redactedItem, isSecret} = entry
  const live = state.find(kind, item)
  const differences = live
    ? listDifferences(kind.align?.(item, live, versions) ?? item, live)
    : listInitialFields(kind, item)
  if (live && differences.length === 0) return undefined
  const features = kind.listFeatures?.(item, live) ?? listItemFeatures(kind.category, toDefinition(kind, item))
  const blocker = [
    // A rollback would have to declare the live object again.
    describeUnwritable(item.arguments) ?? describeUnwritable(live?.arguments),
    ...features.map((feature) => describeMissing(versions, feature)),
    ...versions.map((version) => kind.findBlocker?.(item, live, version)),
    describePlaceholder(entry),
  ].find((reason) => reason !== undefined)
  const commonFields = {kind, item, redactedItem, isSecret, differences, blocker, effects: {}}
  return live
    ? {...commonFields, action: kind.update ? 'update' : 'replace', live}
    : {...commonFields, action: 'create'}
}

function describePlaceholder({kind, item, isExported}: DesiredItem): string | undefined {
  if (!isExported || !findSecrets({[kind.category]: [item]}).some(({text}) => /\$\{\w+(:-.*)?\}/.test(text)))
    return undefined
  return 'a password has a placeholder, and exports are not interpolated. Delete rabbit_version and rabbitmq_version from the file, and write ${env:NAME}'
}

function listInitialFields(kind: Kind, item: JsonObject): Difference[] {
  const fields = Object.entries(item).filter(
    ([name, value]) => !kind.identity.includes(name) && !isDefaultValue(kind, name, value),
  )
  const emptyMaps = fields.flatMap(([name, value]) => (isObject(value) ? [[name, {}] as const] : []))
  return listDifferences(Object.fromEntries(fields), Object.fromEntries(emptyMaps))
}

/** The current user's permissions do not count as unmanaged, since creating a virtual host grants them. */
function findUnmanagedItems({scopes, present, absent, builtIn}: DesiredState, live: LiveState, options: PlanOptions) {
  const scopeKeys = new Set(scopes.map(({category, vhost: name}) => `${category} ${name}`))
  const unmanaged = live.list().filter(({kind, item}) => {
    const key = itemKeyOf(kind, item)
    if (!scopeKeys.has(`${kind.category} ${item.vhost}`) || present.has(key) || absent.has(key)) return false
    if (kind === permission && item.user === options.username) return false
    return !kind.isBuiltIn?.(item) && options.isSelected(kind, item)
  })
  if (unmanaged.length === 0) return []

  // An object that a listed item depends on, such as the queue of a binding, counts as mentioned. So does a lasting
  // shovel that the files list as one that deletes itself.
  const mentioned = [...builtIn, ...[...present.values()].flatMap(listNeeded)]
  const mentionedKeys = new Set(mentioned.map(({kind, item}) => itemKeyOf(kind, item)))
  return unmanaged.filter(({kind, item}) => !mentionedKeys.has(itemKeyOf(kind, item)))
}

const isPruneRequested = (kind: Kind, {prune, pruneUsers, pruneVhosts}: PlanOptions): boolean =>
  (kind === user ? pruneUsers : kind === vhost ? pruneVhosts : prune) === true

const isProtectedFromPrune = ({kind, item}: DefinitionItem, options: PlanOptions): boolean =>
  (kind === user || kind === vhost || isInternalShovel(item)) &&
  isPruneRequested(kind, options) &&
  kind.isExemptFromPrune?.(item) === true &&
  item.name !== '/'

function shouldPrune({kind, item}: DefinitionItem, {scopes}: DesiredState, live: LiveState, options: PlanOptions) {
  if (kind.isLeftover?.(item)) return true
  const isCurrentUser = kind === user && item.name === options.username
  const isInScope = scopes.some(
    ({category, vhost: name, owns}) =>
      category === kind.category && name === item.vhost && (!owns || (isInVhost(kind) && owns(nameOf(item)))),
  )
  return isPruneRequested(kind, options) && isInScope && !isCurrentUser && !isExemptFromPrune(kind, item, live)
}

/** The bindings of an exempt object are kept too, because they may belong to a connected client. */
const isExemptFromPrune = (kind: Kind, item: JsonObject, live: LiveState): boolean =>
  kind.isExemptFromPrune?.(item) === true ||
  (kind === binding &&
    listDependencies(kind, item).some((dependency) => {
      const liveItem = live.find(dependency.kind, dependency.item)
      return dependency.kind !== vhost && liveItem !== undefined && isExemptFromPrune(dependency.kind, liveItem, live)
    }))

/** The broker deletes the contents of a virtual host, a user's permissions and a queue's bindings with them. */
function omitCascadingDeletions(deletedItems: readonly DefinitionItem[]): DefinitionItem[] {
  const keys = new Set(deletedItems.map(({kind, item}) => itemKeyOf(kind, item)))
  const isDeleted = ({kind, item}: DefinitionItem) => keys.has(itemKeyOf(kind, item))
  return deletedItems.filter(({kind, item}) => !listDependencies(kind, item).some(isDeleted))
}
