import * as overview from '../../../client/api/overview.ts'
import {findOwn} from '../../../client/api/permissions/index.ts'
import {maxNamedObjects} from '../../../client/api/queues/single.ts'
import * as session from '../../../client/api/session/index.ts'
import * as versions from '../../../client/api/versions.ts'
import {explainNotFound} from '../../../client/api/vhosts/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {findNullEntry, withNullsAsText} from '../../../client/table_values.ts'
import {countBy, groupValues} from '../../../lib/collections.ts'
import {ConfigError, ignoreStatus} from '../../../lib/errors.ts'
import {isSameJson, type JsonObject} from '../../../lib/json.ts'
import {mapConcurrently} from '../../../lib/parallel.ts'
import type {BehaviourChange} from '../../../model/behaviour/change.ts'
import {isNewerSetting} from '../../../model/queue_arguments.ts'
import {type Risk, toRisk} from '../../../model/risks/risk.ts'
import type {VhostState} from '../../../model/vhost_state.ts'
import {listEncodings} from '../../../output/redactor.ts'
import {quoteName} from '../../replace/journal.ts'
import type {RunSelection} from '../../replace/recovery.ts'
import {describeUnmanagedShovel, listShovels, mustStop, type ShovelParameter, usesItem} from '../../replace/shovels.ts'
import {findLocalShovelObstacle, listAmqp10Vhosts} from '../../state/amqp10.ts'
import type {ResourceRef} from '../../state/counts.ts'
import {findBufferRisks} from '../../state/shovels.ts'
import {exchange, kinds, parameter, permission, queue, vhost as vhostKind} from '../kinds/index.ts'
import {type DefinitionItem, itemKeyOf} from '../kinds/kind.ts'
import type {DesiredState} from '../load/desired_state.ts'
import {quote} from '../load/naming.ts'
import {withSupportBlockers} from './broker_support.ts'
import {listDependencies, listRestrictedExchanges} from './dependencies.ts'
import {analyseDisconnections} from './disconnections.ts'
import {type AnalysisOptions, analyseChanges} from './effects.ts'
import {ItemFilter} from './item_filter.ts'
import {withJournalBlockers} from './journal_size.ts'
import {fetchLiveState, type LiveState, toResourceRef} from './live_state.ts'
import {
  type Change,
  createPlan,
  type Effects,
  isRiskOf,
  keepsMessages,
  movesMessages,
  type Plan,
  type PruneOptions,
  replacesQueue,
  vhostNameOf,
  withEffects,
} from './plan.ts'
import {duringReplacement, toRiskObject} from './replacement_risks.ts'
import {planRecoveries} from './unfinished_runs.ts'
import {findUnusableQueues} from './unusable_queues.ts'

interface ComparisonOptions extends PruneOptions, AnalysisOptions {
  /** Selects the objects to compare (`--only`). Default: all. */
  filter?: ItemFilter
  /** See `fetchLiveState`. */
  knownVhosts?: JsonObject[]
  isExcluded?: (change: Change) => boolean
  /** The queues and exchanges whose interrupted replacements the plan should finish. Default: those of the desired state. */
  selection?: RunSelection
  findMigratedQueue?: (queue: ResourceRef) => MigratedQueue | undefined
}

/** The side effects and the risks of message loss of migrating one queue to another cluster. */
export interface MigratedQueue {
  effects: Effects
  risks: Risk[]
  /** The effects on queues that clients declare later, if the default queue type differs between the clusters. */
  vhostBehaviour: BehaviourChange[]
}

/** The result of comparing the desired state with the live state of a broker. */
export interface Comparison {
  cluster: string
  plan: Plan
  /** The values of `${env:…}` and `${file:…}` references, which must not appear in any message. */
  secrets: ReadonlySet<string>
  /** Warnings about the files and the broker. */
  notes: string[]
  /** Plans again against the current live state, to verify the applied changes. */
  replan: (client: HttpClient) => Promise<Plan>
  /** The changes that `isExcluded` removed from the plan. */
  excludedChanges: readonly Change[]
}

/**
 * Compares the desired state with a broker, and returns the plan with its effects and risks. It changes nothing.
 *
 * @throws ToolError (65) if an object depends on a missing one; ConfigError (78) if the files are for another cluster
 */
export async function compareWithBroker(
  client: HttpClient,
  desired: DesiredState,
  options: ComparisonOptions,
): Promise<Comparison> {
  // The files may be for a cluster whose objects this user cannot read.
  const verifiedCluster = desired.cluster === undefined ? undefined : await overview.getClusterName(client)
  if (verifiedCluster !== desired.cluster)
    throw new ConfigError(
      `the files are for the cluster ${quote(String(desired.cluster))}, and this is ${quote(String(verifiedCluster))}.`,
    )
  const {filter = new ItemFilter(), isExcluded = () => false, loaded, findMigratedQueue} = options
  const replan = (client: HttpClient) => fetchPlan(client, desired, options, filter)
  const states = loaded && [...loaded.values()].map(({state}) => state)
  const [cluster, draft] = await Promise.all([
    verifiedCluster ?? overview.getClusterName(client),
    fetchPlan(client, desired, options, filter, states),
  ])
  const listedItems = selectListedItems(desired, filter)
  const analysis = await analyseChanges(
    client,
    await withSupportBlockers(
      client,
      draft.changes.filter((change) => !isExcluded(change)),
    ),
    options,
  )
  const disconnections = await analyseDisconnections(client, await withJournalBlockers(client, analysis.changes))
  const amqp10 = await analyseAmqp10Clients(client, disconnections.changes)
  const {changes, ...shovels} = await analyseShovels(client, listedItems, amqp10.changes)
  const {recoveries, notes: journalNotes} = await planRecoveries(
    client,
    listedItems,
    {...draft, changes},
    options.selection,
  )
  const migrated = changes.map(({kind, item}) =>
    kind === queue ? findMigratedQueue?.(toResourceRef(item)) : undefined,
  )
  const risks = [analysis, disconnections, amqp10, shovels, ...recoveries, ...migrated].flatMap(
    (each) => each?.risks ?? [],
  )
  const complete = (change: Change, index: number) =>
    withEffects(change, {...migrated[index]?.effects, hasRisk: risks.some((risk) => isRiskOf(change, risk))})
  const completed = await withCreatorGrants(client, listedItems, withVhostBehaviour(changes.map(complete), migrated))
  const plan = withoutSecrets({...draft, changes: completed, recoveries, risks}, desired.secrets)
  const argumentNotes = (await versions.list(client)).flatMap((version) => describeIgnoredArguments(plan, version))
  const unusableQueues = await findUnusableQueues(client, draft.unchangedQuorumQueues)
  const notes = [
    ...new Set([
      ...desired.notes,
      ...draft.danglingNotes,
      ...argumentNotes,
      ...(analysis.notes ?? []),
      ...shovels.notes,
      ...journalNotes,
    ]),
    ...unusableQueues.map(({description}) => description),
  ]
  return {cluster, plan, secrets: desired.secrets, notes, replan, excludedChanges: draft.changes.filter(isExcluded)}
}

/** Marks the new virtual hosts in which the current user keeps the creator's permissions, unless the files decide. */
async function withCreatorGrants(client: HttpClient, listedItems: readonly DefinitionItem[], changes: Change[]) {
  const caller = await session.whoami(client)
  const ownEntries = listedItems.filter(({kind, item}) => kind === permission && item.user === caller.name)
  const listedVhosts = new Set(ownEntries.map(({item}) => item.vhost))
  const keepsGrant = ({kind, action, item}: Change) =>
    kind === vhostKind && action === 'create' && !listedVhosts.has(item.name)
  if (!client.account.keepsCreatorPermissions || !session.isAdministrator(caller) || !changes.some(keepsGrant))
    return changes
  // The API grants nothing on 3.6, nor to a user of another backend.
  if (!(await versions.nodeSupports(client, 'administratorAccess')) || !(await findOwn(client, []))) return changes
  return changes.map((change) => (keepsGrant(change) ? withEffects(change, {grantee: caller.name}) : change))
}

/**
 * Adds the `vhostBehaviour` of each virtual host to its first change only, so that it is printed once.
 *
 * @param migrated for each entry of `changes`, the analysis of the queue that it migrates, if any
 */
function withVhostBehaviour(changes: readonly Change[], migrated: readonly (MigratedQueue | undefined)[]): Change[] {
  const pending = new Map<string, BehaviourChange[]>()
  for (const [index, change] of changes.entries())
    if (migrated[index]) pending.set(vhostNameOf(change), migrated[index].vhostBehaviour)
  // Virtual hosts are sorted before queues.
  return changes.map((change) => {
    const added = change.kind === vhostKind || change.kind === queue ? pending.get(vhostNameOf(change)) : undefined
    if (!added?.length) return change
    pending.delete(vhostNameOf(change))
    const byMessage = groupValues([...(change.effects.behaviour ?? []), ...added], ({message}) => message)
    return withEffects(change, {behaviour: byMessage.map(([first]) => first)})
  })
}

/** If the old or the new value of a setting is secret, both are hidden: they may come from the same reference. */
function withoutSecrets(plan: Plan, secrets: ReadonlySet<string>): Plan {
  const encodedSecrets = [...secrets].flatMap((secret) => [...listEncodings(secret)])
  const isSecret = (value: unknown) =>
    typeof value === 'string' ? encodedSecrets.some((secret) => value.includes(secret)) : secrets.has(String(value))
  const risks = plan.risks.map((risk) => ({
    ...risk,
    detail: isSecret(risk.detail) ? undefined : risk.detail,
    fields: risk.fields.map((field) => (isSecret(field.from) || isSecret(field.to) ? {path: field.path} : field)),
  }))
  const changes = plan.changes.map((change) => {
    const behaviour = change.effects.behaviour?.map((each) =>
      isSecret(each.message) ? {...each, message: `${each.feature} changes`} : each,
    )
    return behaviour ? withEffects(change, {behaviour}) : change
  })
  return {...plan, risks, changes}
}

const describeIgnoredArguments = ({changes}: Plan, version: string): string[] =>
  changes
    .flatMap(({kind, action, item}) => (kind === queue && action !== 'delete' ? Object.keys(item.arguments ?? {}) : []))
    .filter((name) => isNewerSetting(name, version))
    .map((name) => `the queue argument ${name} has no effect on RabbitMQ ${version}`)

const selectListedItems = ({present, absent}: DesiredState, filter: ItemFilter): DefinitionItem[] =>
  [...present.values(), ...absent.values()].filter(({kind, item}) => filter.matches(kind, item))

/** Reads the broker's objects and plans the changes, without analysing side effects or risks. */
async function fetchPlan(
  client: HttpClient,
  desired: DesiredState,
  {knownVhosts, ...options}: ComparisonOptions,
  filter: ItemFilter,
  states?: readonly VhostState[],
) {
  const categories = new Set([
    ...desired.scopes.map(({category}) => category),
    ...[...desired.absent.values()].map(({kind}) => kind.category),
  ])
  const comparedKinds = kinds.filter((kind) => categories.has(kind.category) && filter.matchesKind(kind))
  const listedItems = selectListedItems(desired, filter)
  const counts = countBy(listedItems, ({kind}) => kind)
  const prunes = options.prune || options.pruneUsers || options.pruneVhosts
  const listedKinds = comparedKinds.filter((kind) => prunes || !kind.find || (counts.get(kind) ?? 0) > maxNamedObjects)
  const dependencies = listedItems.flatMap(({kind, item}) => listDependencies(kind, item))
  const items = [
    ...listedItems,
    ...dependencies.filter(({kind, item}) => !(kind === exchange && kind.isBuiltIn?.(item))),
    ...listedItems.flatMap(({kind, item}) => listRestrictedExchanges(kind, item)),
  ]
  const [live, caller, nodeVersions] = await Promise.all([
    fetchLiveState(client, {vhosts: [...desired.vhosts], kinds: listedKinds, items, states, knownVhosts}),
    session.whoami(client),
    versions.list(client),
  ])
  // The API hides virtual hosts from a user without the monitoring tag.
  const unseen = dependencies.find(({kind, item}) => kind === vhostKind && !live.find(kind, item))
  if (unseen && !session.canMonitor(caller)) throw await explainNotFound(client, String(unseen.item.name))
  return createPlan(withLiveNulls(desired, live), live, {
    ...options,
    isComplete: listedKinds.length === comparedKinds.length,
    username: caller.name,
    versions: nodeVersions,
    isSelected: filter.matches,
  })
}

/**
 * Gives a desired object null in place of the text `undefined` where the broker's object has null. The API and exports show
 * both alike, so a plan would otherwise delete or replace an object that matches its definition.
 */
function withLiveNulls(desired: DesiredState, live: LiveState): DesiredState {
  const present = new Map(desired.present)
  for (const {kind, item} of live.list()) {
    if (findNullEntry(item.arguments) === undefined) continue
    const exported = withNullsAsText(item)
    const entry = desired.present.get(itemKeyOf(kind, exported))
    if (!entry || !isSameJson(entry.item.arguments, exported.arguments)) continue
    present.delete(itemKeyOf(kind, exported))
    present.set(itemKeyOf(kind, item), {...entry, item: {...entry.item, arguments: item.arguments ?? {}}})
  }
  return {...desired, present}
}

/** Marks the replacements that may move AMQP 1.0 messages, and finds those whose shovels would alter them. */
async function analyseAmqp10Clients(
  client: HttpClient,
  changes: readonly Change[],
): Promise<{changes: readonly Change[]; risks: Risk[]}> {
  const moving = changes.filter((change) => movesMessages(change) && keepsMessages(change))
  const listed = await mapConcurrently(new Set(moving.map(vhostNameOf)), (vhost) => listAmqp10Vhosts(client, vhost))
  const vhosts = listed.flat()
  const affected = new Set(moving.filter((change) => vhosts.includes(vhostNameOf(change))))
  const obstacle = affected.size > 0 && (await findLocalShovelObstacle(client))
  const hazard = {
    ...duringReplacement(`may hold AMQP 1.0 messages, which would lose subject, to and other properties; ${obstacle}`),
    remedy: 'stop the AMQP 1.0 clients of its virtual host once the queue is empty',
  }
  return {
    changes: changes.map((change) => (affected.has(change) ? withEffects(change, {hadAmqp10Clients: true}) : change)),
    risks: obstacle ? [...affected].map((change) => toRisk(toRiskObject(change), hazard)) : [],
  }
}

/**
 * Finds the shovels that use a replaced queue, which must be deleted during the replacement. It is refused if the files
 * do not list such a shovel, because nothing could recreate the shovel after an interruption.
 */
async function analyseShovels(
  client: HttpClient,
  listedItems: readonly DefinitionItem[],
  changes: readonly Change[],
): Promise<{changes: readonly Change[]; notes: string[]; risks: Risk[]}> {
  const replacements = changes.filter(replacesQueue)
  if (replacements.length === 0) return {changes, notes: [], risks: []}
  const queues = replacements.map(({item}) => toResourceRef(item))
  // The preflight check refuses a user who may not list shovels.
  const shovels = (await listShovels(client, queues).catch(ignoreStatus(401, 403))) ?? []
  const managedKeys = new Set([...listedItems, ...changes].map(({kind, item}) => itemKeyOf(kind, item)))
  const notes: string[] = []
  const isManaged = ({vhost, component, name}: ShovelParameter) =>
    managedKeys.has(itemKeyOf(parameter, {vhost, component, name}))
  const withShovels = (change: Change): Change => {
    const item = {kind: 'queue', ...toResourceRef(change.item)} as const
    for (const {vhost, name} of shovels.filter((shovel) => usesItem(shovel, item, 'remote') && !mustStop(shovel, item)))
      notes.push(
        `the shovel ${quoteName(name)} in vhost ${quoteName(vhost)} has a remote end with the names of the queue ${quoteName(item.name)}: if its URI leads to this cluster, delete it before the queue is replaced`,
      )
    const stopped = shovels.filter((shovel) => mustStop(shovel, item))
    const managed = stopped.filter(isManaged).map(({vhost, name}) => ({vhost, name}))
    const unmanaged = stopped.find((shovel) => !isManaged(shovel))
    const blocker = change.blocker ?? (unmanaged && describeUnmanagedShovel(client, unmanaged, item))
    return withEffects({...change, blocker}, managed.length > 0 ? {shovels: managed} : {})
  }
  const risks = shovels
    .filter((shovel) => queues.some((each) => mustStop(shovel, {kind: 'queue', ...each})))
    .flatMap(findBufferRisks)
  return {changes: changes.map((change) => (replacesQueue(change) ? withShovels(change) : change)), notes, risks}
}
