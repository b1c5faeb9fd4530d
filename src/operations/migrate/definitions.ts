import {resolveEffectivePolicy} from '../../client/api/effective_policy.js'
import type {Queue} from '../../client/api/queue.js'
import {listRejectedArguments} from '../../client/api/queue_arguments.js'
import {Retention} from '../../client/api/retention.js'
import {assertAllBindingsListed} from '../../client/api/unavailable_queues.js'
import {supports} from '../../client/capabilities.js'
import type {HttpClient} from '../../client/http/client.js'
import {groupValues} from '../../lib/collections.js'
import type {JsonObject} from '../../lib/json.js'
import {omitFields} from '../../lib/json.js'
import {formatList} from '../../lib/text.js'
import {toExport} from '../definitions/apply/undo.js'
import {exchange, operatorPolicy, parameter, policy, queue, user, vhost} from '../definitions/kinds/index.js'
import type {DefinitionItem} from '../definitions/kinds/kind.js'
import {isInVhost, type Kind} from '../definitions/kinds/kind.js'
import {toPolicyRules} from '../definitions/kinds/policies.js'
import {describeItemWithVhost, quote} from '../definitions/load/naming.js'
import {deriveQuorumPolicies, findConversionBlocker, toQuorumQueue} from '../definitions/plan/conversion.js'
import {fetchUserDefinedItems} from '../definitions/plan/live_state.js'

/** The properties of the new cluster that determine which definitions it accepts. */
export interface MigrationTarget {
  version: string
  /** Password hashes by username. */
  users: ReadonlyMap<string, string>
  /** Default queue types by virtual host. */
  vhosts: ReadonlyMap<string, string | undefined>
  exchangeTypes: ReadonlySet<string>
  /** Whether the cluster rejects transient non-exclusive queues. */
  rejectsTransientQueues: boolean
  /**
   * The type for durable queues. By default they keep their type, unless the default queue type of the virtual host is
   * `quorum`.
   */
  queueType?: string | undefined
}

/** Returns the default queue type to use in a virtual host of the new cluster, or `undefined` to leave it unchanged. */
const resolveQueueType = ({queueType, vhosts}: MigrationTarget, vhostName: unknown): string | undefined =>
  queueType ?? (vhosts.get(String(vhostName)) === 'quorum' ? 'quorum' : undefined)

export interface TranslatedDefinitions {
  definitions: JsonObject
  /** What is omitted or changed for the new cluster, as sentences without a full stop. */
  notes: string[]
}

/**
 * Reads the definitions of the old cluster and adapts them to the new one.
 *
 * @param selectedVhost limits the result to one virtual host and the users with permissions in it; `undefined` for all
 */
export async function translateDefinitions(
  oldClient: HttpClient,
  target: MigrationTarget,
  selectedVhost?: string,
): Promise<TranslatedDefinitions> {
  const notes: string[] = []
  const allItems = await fetchUserDefinedItems(oldClient, selectedVhost)
  await assertAllBindingsListed(
    oldClient,
    allItems.flatMap(({kind, item}) => (kind === vhost ? [String(item.name)] : [])),
  )
  const usersWithPermissions = new Set(allItems.map(({item}) => item.user))
  const isNeeded = ({kind, item}: DefinitionItem) =>
    kind !== user || selectedVhost === undefined || usersWithPermissions.has(item.name)
  const converted = new Set<JsonObject>()
  const items = allItems.filter(isNeeded).flatMap(({kind, item}) => {
    const {item: translated, note} = translators.get(kind)?.(item, target) ?? {item}
    if (note !== undefined) notes.push(`${describeItemWithVhost({kind, item})} ${note}`)
    if (translated && translated.type !== item.type) converted.add(translated)
    return translated ? [{kind, item: translated}] : []
  })
  const {version} = target
  for (const note of listBehaviorNotes(items, version)) notes.push(note)
  return {definitions: toExport(version, [...items, ...buildQuorumPolicies(items, converted, version)]), notes}
}

/** Returns the queues and the policies of each virtual host. */
function groupQueuesByVhost(items: readonly DefinitionItem[], version: string) {
  const vhostItems = items.filter(({kind}) => isInVhost(kind))
  return groupValues(vhostItems, ({item}) => item.vhost).map((group) => {
    const itemsOf = (selectedKind: Kind) => group.flatMap(({kind, item}) => (kind === selectedKind ? [item] : []))
    return {queues: itemsOf(queue), rules: toPolicyRules(itemsOf(policy), itemsOf(operatorPolicy), version)}
  })
}

/**
 * Builds the policies that converted queues need, because their classic queue policies do not apply to quorum queues.
 */
const buildQuorumPolicies = (items: readonly DefinitionItem[], converted: ReadonlySet<JsonObject>, version: string) =>
  groupQueuesByVhost(items, version).flatMap(({queues, rules}) => {
    const convertedQueues = queues.filter((item) => converted.has(item))
    return deriveQuorumPolicies(convertedQueues, rules).map((item) => ({kind: policy, item}))
  })

/** Warns about queues whose instances on the two clusters do not behave as a single queue. */
const listBehaviorNotes = (items: readonly DefinitionItem[], version: string): string[] =>
  groupQueuesByVhost(items, version).flatMap(({queues, rules}) =>
    queues.flatMap((item) => {
      const name = describeItemWithVhost({kind: queue, item})
      const queueDefinition = item as unknown as Queue
      if (queueDefinition.type === 'stream') return [`${name} is a stream: its messages stay on the old cluster`]
      const effective = resolveEffectivePolicy({queue: queueDefinition.name, type: queueDefinition.type}, rules)
      if (new Retention(queueDefinition, effective, version).dropsOldest) return []
      return [`${name} refuses messages when it is full, but publishers on the other cluster notice that only later`]
    }),
  )

interface ItemTranslation {
  /** `undefined` if the item is omitted. */
  item?: JsonObject
  note?: string
}

/** Kinds without a translator are copied unchanged. */
const translators = new Map<Kind, (item: JsonObject, target: MigrationTarget) => ItemTranslation>([
  [user, translateUser],
  [vhost, translateVhost],
  [exchange, translateExchange],
  [queue, translateQueue],
  [policy, translatePolicy],
  [operatorPolicy, translatePolicy],
  [parameter, translateParameter],
])

function translateVhost(item: JsonObject, target: MigrationTarget): ItemTranslation {
  const {name, description, tags} = item
  const type = resolveQueueType(target, name) ?? item.default_queue_type
  const isOnTarget = target.vhosts.has(String(name))
  return {item: {name, ...(!isOnTarget && {description, tags}), ...(type && {default_queue_type: type})} as JsonObject}
}

function translateExchange(item: JsonObject, {exchangeTypes}: MigrationTarget): ItemTranslation {
  if (exchangeTypes.has(String(item.type))) return {item}
  return {note: `cannot be created: the new cluster has no exchange type ${quote(String(item.type))}`}
}

function translateParameter(item: JsonObject): ItemTranslation {
  if (item.component !== 'shovel' && !String(item.component).startsWith('federation')) return {item}
  return {note: 'is left out, since it would carry messages at once: create it when the migration is finished'}
}

/** An existing user keeps its password, because clients, including this command, may authenticate with it. */
function translateUser(item: JsonObject, {users}: MigrationTarget): ItemTranslation {
  const name = String(item.name)
  if (!users.has(name)) return {item}
  return users.get(name) === item.password_hash
    ? {}
    : {note: 'is on the new cluster already: it keeps its password there, and gets the permissions of the old one'}
}

function translateQueue(item: JsonObject, target: MigrationTarget): ItemTranslation {
  const {version, rejectsTransientQueues} = target
  const {durable, auto_delete, exclusive} = item
  if (exclusive === true) return {}
  if (auto_delete === true) return {note: 'is left to its clients, since it is auto-delete'}
  if (durable !== true && rejectsTransientQueues)
    return {note: 'is left to its clients: the new cluster refuses queues that are neither durable nor exclusive'}
  const isConverted =
    resolveQueueType(target, item.vhost) === 'quorum' &&
    item.type === 'classic' &&
    findConversionBlocker(item) === undefined
  const desired = isConverted ? toQuorumQueue(item) : item
  const queueArguments = desired.arguments as JsonObject
  const rejectedArguments = listRejectedArguments(String(desired.type), queueArguments, version)
  if (rejectedArguments.length === 0) return {item: desired}

  return {
    item: {...desired, arguments: omitFields(queueArguments, rejectedArguments)},
    note: `loses ${formatList(rejectedArguments)}, which RabbitMQ ${version} refuses`,
  }
}

function translatePolicy(item: JsonObject, {version}: MigrationTarget): ItemTranslation {
  const isRejected = (setting: string) =>
    (setting.startsWith('ha-') && !supports(version, 'mirroring')) ||
    (setting === 'queue-master-locator' && !supports(version, 'queueMasterLocator'))
  const entries = Object.entries(item.definition as JsonObject)
  const acceptedEntries = entries.filter(([setting]) => !isRejected(setting))
  if (acceptedEntries.length === entries.length) return {item}
  const rejectionText = `${formatList(entries.map(([setting]) => setting).filter(isRejected))}, which RabbitMQ ${version} refuses`
  return acceptedEntries.length > 0
    ? {item: {...item, definition: Object.fromEntries(acceptedEntries)}, note: `loses ${rejectionText}`}
    : {note: `is left out: it has only ${rejectionText}`}
}
