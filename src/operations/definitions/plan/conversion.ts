import {listNamedVhosts} from '../../../client/api/lookup.ts'
import * as overview from '../../../client/api/overview.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {groupBy} from '../../../lib/collections.ts'
import {NoSuchObject, NothingChanged, ToolError} from '../../../lib/errors.ts'
import {type Json, type JsonObject, omitFields} from '../../../lib/json.ts'
import {formatList, selectPlural} from '../../../lib/text.ts'
import {withDefaultType} from '../../../model/behaviour/clients.ts'
import {compareBehaviour} from '../../../model/behaviour/compare.ts'
import {derivePreservingPolicies, type QueueTransition} from '../../../model/behaviour/policies.ts'
import {listPossiblePolicies, type QueueState} from '../../../model/behaviour/settings.ts'
import {supports} from '../../../model/capabilities.ts'
import type {NamedPolicy} from '../../../model/policy.ts'
import {classicArguments} from '../../../model/queue_arguments.ts'
import type {VhostState} from '../../../model/vhost_state.ts'
import {describeUnknownFormat, type Journal, listJournals} from '../../replace/journal.ts'
import {describeOrphans} from '../../replace/lost_journal.ts'
import {type RunSelection, selectsRun} from '../../replace/recovery.ts'
import {type ClientFacts, fetchClientFacts} from '../../state/activity.ts'
import type {ResourceRef} from '../../state/counts.ts'
import {loadWholeVhost} from '../../state/load.ts'
import {isTemporary, temporaryObjectName} from '../../temporary.ts'
import {queue} from '../kinds/index.ts'
import {toDefinition} from '../kinds/kind.ts'
import {hasPluginType, toLiveItem, toQueueDefinition} from '../kinds/queues.ts'
import {quote} from '../load/naming.ts'
import type {LoadedVhost} from './effects.ts'
import {toResourceRef} from './live_state.ts'

export interface ConversionOptions {
  vhosts: readonly string[]
  /** The queues that the command line names, if any. `selection` decides which queues are converted. */
  names: readonly string[]
  selection: RunSelection
  /** Whether to convert a queue even if that breaks its clients. */
  ignoresClients: boolean
  /** Whether converting all queues of the virtual hosts would harm neither clients nor messages. Called before a refusal. */
  canConvertAll?: () => Promise<boolean>
}

/** A planned conversion to quorum queues: the definitions to apply, and notes for the user without full stops. */
export interface QuorumConversion {
  definitions: JsonObject
  notes: string[]
  addedPolicies: NamedPolicy[]
  /** The policies that apply to a converted queue now, and to no queue or exchange afterwards. */
  obsoletePolicies: NamedPolicy[]
  /** The selected queues that still have a temporary queue from an earlier run. */
  unsettledQueues: ResourceRef[]
  /** The state and clients of each virtual host that was read, so that the plan need not read them again. */
  loaded: Map<string, LoadedVhost>
}

/**
 * Builds definitions that turn classic queues into quorum queues, and any extra policies needed to preserve the queues'
 * settings. They also set the virtual host's default queue type to `quorum`, if all its convertible queues are
 * converted and the broker can change the default.
 *
 * @throws ToolError (65) if a named queue does not exist or cannot be converted, (2) if the clients of a named queue,
 *   or of every selected convertible queue, are incompatible with quorum queues, or if a replacement in one of the
 *   virtual hosts has a journal of an unknown format
 */
export async function planQuorumConversion(client: HttpClient, options: ConversionOptions): Promise<QuorumConversion> {
  const [{rabbitmq_version: version}, liveVhosts, journals] = await Promise.all([
    overview.get(client),
    listNamedVhosts(client, options.vhosts),
    listJournals(client),
  ])
  // A queue may be missing only because that run has deleted it.
  const unknown = journals.find(
    ({journal, hasUnknownFormat}) => hasUnknownFormat && options.vhosts.includes(journal.vhost),
  )
  if (unknown) throw new NothingChanged(`${describeUnknownFormat(unknown.name)}.`)
  const conversions = []
  const loaded = new Map<string, LoadedVhost>()
  for (const name of options.vhosts) {
    const unfinished = journals
      .map(({journal}) => journal)
      .filter((journal) => journal.vhost === name && selectsRun(options.selection, journal))
    // The users of a run must be unblocked even if its virtual host has been deleted.
    if (unfinished.length > 0 && !liveVhosts.some((item) => item.name === name)) continue
    const state = await loadWholeVhost(client, name)
    const clients = await fetchClientFacts(client, state)
    loaded.set(name, {state, clients})
    conversions.push(planVhostConversion({unfinished, state, ...clients}, options))
  }
  const incompatibilities = conversions.flatMap((each) => each.incompatibilities)
  if (incompatibilities.length > 0 && (options.names.length > 0 || !conversions.some(({hasWork}) => hasWork))) {
    const cure = (await options.canConvertAll?.())
      ? `Leave out ${options.names.length > 0 ? 'the queue names' : '--match'} to convert the whole virtual host, which avoids that. Otherwise, accept it with --ignore-clients`
      : 'To convert anyway, add --ignore-clients'
    throw new NothingChanged(
      `${incompatibilities.join('. ')}. ${cure}. While clients use a queue or the default exchange, --disconnect is needed too.`,
    )
  }
  return {
    loaded,
    addedPolicies: conversions.flatMap((each) => each.policies),
    obsoletePolicies: conversions.flatMap((each) => each.obsoletePolicies),
    unsettledQueues: conversions.flatMap((each) => each.unsettledQueues),
    definitions: {
      // Marks the definitions as an export, so that they are not interpolated.
      rabbitmq_version: version,
      vhosts: conversions.flatMap(({vhosts}) => vhosts),
      policies: conversions.flatMap(({policies}) => policies),
      queues: conversions.flatMap(({queues}) => queues),
    },
    notes: [
      ...new Set(
        conversions.flatMap(({notes, queueRefs}) => [...notes, ...describeOrphans(client, queueRefs, journals)]),
      ),
    ],
  }
}

interface VhostInfo extends ClientFacts {
  state: VhostState
  /** The journals that include a selected queue. One may be forged, so it must be verified or confirmed before use. */
  unfinished: readonly Journal[]
}

function planVhostConversion(vhostInfo: VhostInfo, options: ConversionOptions) {
  const {state, activities, declarations, unfinished} = vhostInfo
  const {before} = declarations.defaultType
  const {vhost: name, rules} = state.facts
  const liveQueues = listQueues(vhostInfo)
  const isSelected = createQueueSelector(liveQueues, name, options)
  const classicQueues = liveQueues.filter((item) => item.type === 'classic' && !isTemporary(String(item.name)))
  const convertibleQueues = classicQueues.filter((item) => findConversionBlocker(item) === undefined)
  const toTransition = (item: JsonObject): QueueTransition => ({
    before: {queue: state.findQueue(String(item.name)) ?? toQueueDefinition(item), rules},
    after: toQueueDefinition(toQuorumQueue(item)),
  })
  // Skipping a queue of an interrupted run would keep the old default for those that it has converted. The plan asks
  // for --ignore-clients instead.
  const resumedNames = new Set(
    unfinished.filter(({defaultType}) => defaultType === 'quorum').flatMap(({items}) => items.map(({name}) => name)),
  )
  const findBrokenClients = (item: JsonObject, after: string | undefined): string | undefined => {
    const queueActivity = activities.get(String(item.name))
    if (options.ignoresClients || !queueActivity || resumedNames.has(String(item.name))) return undefined
    const transition = toTransition(item)
    const planned = withDefaultType(declarations, after)
    const changes = compareBehaviour(transition.before, {queue: transition.after, rules}, queueActivity, planned)
    return changes.find(({impact}) => impact === 'clients')?.message
  }

  // With `quorum` as the default type, clients could not declare the queues that remain classic.
  const convertsAll = convertibleQueues.every((item) => isSelected(item) && !findBrokenClients(item, 'quorum'))
  const after = convertsAll && supports(rules.version, 'defaultQueueTypeUpdate') ? 'quorum' : before
  const convertedQueues = convertibleQueues.filter((item) => isSelected(item) && !findBrokenClients(item, after))
  const skippedQueues = convertibleQueues.filter((item) => isSelected(item) && findBrokenClients(item, after))
  const incompatibilities = [...groupBy(skippedQueues, (item) => findBrokenClients(item, after))].map(
    ([reason, items]) => `${formatQueueNames(items)} ${selectPlural(items, 'stays', 'stay')} classic: ${reason}`,
  )

  const unconvertibleQueues = classicQueues.filter((item) => isSelected(item) && !convertibleQueues.includes(item))
  const notes = [...describeUnconvertibleQueues(unconvertibleQueues), ...incompatibilities]
  const transitions = convertedQueues.map(toTransition)
  const policies = derivePreservingPolicies(transitions, {
    vhost: name,
    rules,
    existingQueues: liveQueues.map(toQueueDefinition),
    includesFutureQueues: after !== before,
  })
  const hasTemporaryQueue = (item: JsonObject) =>
    state.findQueue(temporaryObjectName({kind: 'queue', name: String(item.name)})) !== undefined
  const isConverting = convertedQueues.length > 0 || unfinished.some((each) => each.defaultType === 'quorum')
  return {
    vhosts: after === before || !isConverting ? [] : [{name, default_queue_type: 'quorum'}],
    hasWork: convertedQueues.length > 0 || unfinished.length > 0,
    incompatibilities,
    policies,
    obsoletePolicies: listObsoletePolicies(state, transitions, policies),
    queues: convertedQueues.map((item) => toDefinition(queue, toQuorumQueue(item))),
    queueRefs: liveQueues.map(toResourceRef),
    unsettledQueues: liveQueues.filter((item) => isSelected(item) && hasTemporaryQueue(item)).map(toResourceRef),
    notes,
  }
}

function listObsoletePolicies(state: VhostState, transitions: readonly QueueTransition[], added: NamedPolicy[]) {
  const rules = {...state.facts.rules, policies: [...state.facts.rules.policies, ...added]}
  const after = state.withChanges({rules, declaredQueues: transitions.map((each) => each.after)})
  const listApplied = (each: QueueState) => listPossiblePolicies(each).flatMap(({policy}) => policy ?? [])
  const used = new Set([
    ...after.queues.flatMap(({name}) => listApplied(after.queueState(name))).map(({name}) => name),
    ...state.topology.exchanges.map(({policy}) => policy),
  ])
  return [...new Set(transitions.flatMap(({before}) => listApplied(before)))].filter(({name}) => !used.has(name))
}

/** Includes the queues that an interrupted replacement has deleted but not declared again. */
function listQueues({state, unfinished}: VhostInfo): JsonObject[] {
  const queuesByName = new Map(state.queues.map((each) => [each.name, toLiveItem(each, state.facts.vhost)]))
  for (const item of unfinished.flatMap(({items}) => items))
    if (item.kind === 'queue' && !queuesByName.has(item.name))
      queuesByName.set(item.name, queue.normalize({...item.from, vhost: state.facts.vhost, name: item.name}))
  return [...queuesByName.values()]
}

function createQueueSelector(liveQueues: JsonObject[], vhostName: string, {names, selection}: ConversionOptions) {
  for (const name of names) {
    const liveQueue = liveQueues.find((item) => item.name === name)
    if (!liveQueue) throw new NoSuchObject(`there is no queue '${name}' in vhost '${vhostName}'.`, 'dataError')
    if (liveQueue.type !== 'classic' && liveQueue.type !== 'stream') continue
    const blocker = liveQueue.type === 'stream' ? 'a stream' : findConversionBlocker(liveQueue)
    if (blocker !== undefined)
      throw new ToolError(`'${name}' cannot become a quorum queue: it is ${blocker}.`, 'dataError')
  }
  return ({name}: JsonObject) => selection.includes({kind: 'queue', vhost: vhostName, name: String(name)})
}

/**
 * Returns why a queue cannot be a quorum queue, as a phrase that completes "it is …", or `undefined`. A client that
 * declares an exclusive, auto-delete or non-durable queue gets a classic queue, whatever the default type.
 */
export function findConversionBlocker({name, durable, auto_delete, exclusive}: JsonObject): string | undefined {
  if (exclusive === true) return 'exclusive'
  if (auto_delete === true) return 'auto-delete'
  if (durable !== true) return 'not durable'
  return hasPluginType(String(name)) || queue.isBuiltIn?.({name: name as Json}) ? 'managed by RabbitMQ' : undefined
}

const describeUnconvertibleQueues = (unconvertibleQueues: readonly JsonObject[]): string[] =>
  [...groupBy(unconvertibleQueues, findConversionBlocker)].map(([blocker, items]) =>
    items.length === 1
      ? `${formatQueueNames(items)} stays classic, because it is ${blocker}`
      : `${formatQueueNames(items)} stay classic, because they are ${blocker}`,
  )

const formatQueueNames = (items: readonly JsonObject[]): string =>
  formatList(items.map(({name}) => quote(String(name))).sort(), 5)

/** Converts a classic queue's definition to a quorum queue's, without the arguments of classic queues only. */
export function toQuorumQueue(item: JsonObject): JsonObject {
  return {...item, type: 'quorum', arguments: omitFields(item.arguments as JsonObject, classicArguments)}
}
