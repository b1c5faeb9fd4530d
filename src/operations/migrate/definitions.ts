import * as exchanges from '../../client/api/exchanges/index.ts'
import * as features from '../../client/api/features.ts'
import {listNamedVhosts} from '../../client/api/lookup.ts'
import * as overview from '../../client/api/overview.ts'
import {type Grant, listForUser as listPermissions} from '../../client/api/permissions/index.ts'
import {assertAllBindingsListed} from '../../client/api/queues/unavailable.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {groupBy} from '../../lib/collections.ts'
import {isSameJson, type JsonObject, omitFields} from '../../lib/json.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import {formatList} from '../../lib/text.ts'
import {resolveDefaultType} from '../../model/behaviour/clients.ts'
import {describePreservingPolicies} from '../../model/behaviour/policies.ts'
import {listPossibleSettings} from '../../model/behaviour/settings.ts'
import {isRejectedKey, type NamedPolicy} from '../../model/policy.ts'
import {listRejectedArguments} from '../../model/queue_arguments.ts'
import {toExport} from '../definitions/apply/undo.ts'
import {
  exchange,
  kinds,
  operatorPolicy,
  parameter,
  permission,
  policy,
  queue,
  user,
  vhost,
} from '../definitions/kinds/index.ts'
import {type DefinitionItem, fetchItems, isInVhost, type Kind} from '../definitions/kinds/kind.ts'
import {toQueueDefinition} from '../definitions/kinds/queues.ts'
import {describeItemWithVhost, quote} from '../definitions/load/naming.ts'
import {findConversionBlocker, toQuorumQueue} from '../definitions/plan/conversion.ts'
import {fetchUserDefinedItems} from '../definitions/plan/live_state.ts'
import {type Delivery, describeDeniedConsumers} from '../messages/lasting_exchange.ts'
import {describeAmqp10Loss, listAmqp10Vhosts} from '../state/amqp10.ts'
import {type PreservedBehaviour, preserveBehaviour, type TranslatedVhost} from './behaviour.ts'
import {listLimitations} from './limitations.ts'
import type {ClusterClients} from './sides.ts'

/** The properties of the new cluster that determine which definitions it accepts. */
interface MigrationTarget {
  version: string
  users: ReadonlyMap<string, JsonObject>
  /** The migrating virtual hosts that already exist on the new cluster, each with its default queue type. */
  vhosts: ReadonlyMap<string, string | undefined>
  /** The default queue type that a new virtual host inherits from the node's configuration. */
  inheritedType: string
  exchangeTypes: ReadonlySet<string>
  rejectsTransientQueues: boolean
  /**
   * The value of `--queue-type`. Without it, durable classic queues stay classic, unless quorum is already the default
   * type of their virtual host on the new cluster.
   */
  queueType?: string | undefined
}

/** Returns the new type of durable classic queues, and the new default; `undefined` if the old types apply. */
const resolveQueueType = ({queueType, vhosts}: MigrationTarget, vhostName: unknown): string | undefined =>
  queueType ?? (vhosts.get(String(vhostName)) === 'quorum' ? 'quorum' : undefined)

export interface TranslatedDefinitions {
  definitions: JsonObject
  /** What is omitted or changed for the new cluster, as sentences without a full stop. */
  notes: string[]
  /** Notes about what stays on the old cluster. They are shown again when the migration ends. */
  leftBehind: string[]
  /** The risks and behaviour changes of each queue that the new cluster does not have yet, by `keyOf`. */
  queues: PreservedBehaviour['queues']
  /** The names of the users whose limits on the new cluster must not change; see `listUsersWithOwnLimits`. */
  usersWithOwnLimits: ReadonlySet<string>
}

async function fetchOldItems(client: HttpClient, selectedVhost?: string): Promise<DefinitionItem[]> {
  // Global parameters affect all virtual hosts, and the policymakers of any of them can write them.
  const selectedKinds = selectedVhost === undefined ? kinds : kinds.filter(isInVhost)
  const items = await fetchUserDefinedItems(client, selectedVhost, selectedKinds)
  await assertAllBindingsListed(client, listNames(items, vhost))
  if (selectedVhost === undefined) return items
  const grantees = items.flatMap(({item}) => (item.user === undefined ? [] : {name: item.user}))
  const users = await fetchItems(client, user, grantees)
  const names = new Set(grantees.map(({name}) => name))
  return [...users.filter(({name}) => names.has(name ?? '')).map((item) => ({kind: user, item})), ...items]
}

const listNames = (items: readonly DefinitionItem[], selectedKind: Kind) =>
  items.flatMap(({kind, item}) => (kind === selectedKind ? String(item.name) : []))

async function fetchTarget(
  client: HttpClient,
  oldItems: readonly DefinitionItem[],
  queueType: string | undefined,
): Promise<MigrationTarget> {
  const {rabbitmq_version: version} = await overview.get(client)
  const oldUsers = listNames(oldItems, user).map((name) => ({name}))
  const [types, users, vhosts, rejectsTransientQueues, inheritedType = 'classic'] = await Promise.all([
    exchanges.listTypes(client),
    fetchItems(client, user, oldUsers),
    listNamedVhosts(client, listNames(oldItems, vhost), ['default_queue_type']),
    features.deniesTransientQueues(client),
    overview.findDefaultQueueType(client),
  ])
  return {
    version,
    users: new Map(users.map((item) => [String(item.name), item])),
    vhosts: new Map(vhosts.map(({name, default_queue_type: type}) => [name, type])),
    inheritedType,
    exchangeTypes: new Set(types),
    rejectsTransientQueues,
    queueType,
  }
}

/**
 * Reads the definitions of the old cluster and adapts them to the new one.
 *
 * @param selectedVhost limits the result to one virtual host and the users with permissions in it
 */
export async function translateDefinitions(
  clusters: ClusterClients,
  selectedVhost?: string,
  queueType?: string,
): Promise<TranslatedDefinitions> {
  const notes: string[] = []
  const leftBehind: string[] = []
  const allItems = await fetchOldItems(clusters.old, selectedVhost)
  const target = await fetchTarget(clusters.new, allItems, queueType)
  const items = allItems.flatMap(({kind, item}) => {
    const {item: translated, note} = translators.get(kind)?.(item, target) ?? {item}
    if (note !== undefined) {
      const sentence = `${describeItemWithVhost({kind, item})} ${note}`
      notes.push(sentence)
      if (!translated && (kind === exchange || kind === parameter)) leftBehind.push(sentence)
    }
    return translated ? [{kind, item: translated}] : []
  })
  const translatedVhosts = groupByVhost(items, target)
  const preserved: PreservedBehaviour[] = []
  for (const translated of translatedVhosts) {
    const behaviour = await preserveBehaviour(clusters, translated)
    preserved.push(behaviour)
    notes.push(...listPermissionNotes(translated, behaviour.deliveries))
  }
  const policies = preserved.flatMap((each) => each.policies)
  const policyItems = policies.map((item) => ({kind: policy, item}))
  const limitations = await listLimitations(clusters, allItems)
  return {
    definitions: toExport(target.version, [...items, ...policyItems]),
    notes: [
      ...notes,
      ...describePreservingPolicies(policies),
      ...listShovelNotes(translatedVhosts, target.version),
      ...limitations.leftBehind,
      ...limitations.blocking,
      ...(await listAmqp10Vhosts(clusters.old, selectedVhost, clusters.new)).map(describeAmqp10Loss),
    ],
    leftBehind: [...leftBehind, ...limitations.leftBehind],
    queues: new Map(preserved.flatMap(({queues}) => [...queues])),
    usersWithOwnLimits: new Set(await listUsersWithOwnLimits(clusters.new, items, target)),
  }
}

/**
 * The old limits could lock out the clients of a user who has other limits and permissions on the new cluster. A user
 * whose copying was interrupted has no permissions yet, because those are copied after the limits.
 */
async function listUsersWithOwnLimits(
  client: HttpClient,
  items: readonly DefinitionItem[],
  {users}: MigrationTarget,
): Promise<string[]> {
  const names = items.flatMap(({kind, item}) => {
    const existing = kind === user && users.get(String(item.name))
    return existing && !isSameJson(existing.limits, item.limits) ? String(item.name) : []
  })
  const grants = await mapConcurrently(names, (name) => listPermissions(client, name))
  return grants.flat().map((grant) => grant.user)
}

function groupByVhost(items: readonly DefinitionItem[], target: MigrationTarget): TranslatedVhost[] {
  const itemsByVhost = groupBy(items, ({item}) => item.vhost)
  return items
    .filter(({kind}) => kind === vhost)
    .map(({item}) => {
      const name = String(item.name)
      const exists = target.vhosts.has(name)
      // Only --queue-type changes a virtual host that exists.
      const type = target.queueType ?? (exists ? target.vhosts.get(name) : item.default_queue_type)
      const defaultType = resolveDefaultType(type, target.version)
      return {name, items: itemsByVhost.get(name) ?? [], exists, defaultType}
    })
}

/** A consumer that retries a migrated message by republishing it needs write permission on the lasting exchange. */
function listPermissionNotes({items}: TranslatedVhost, deliveries: readonly Delivery[]): string[] {
  const grants = items.filter(({kind}) => kind === permission).map(({item}) => item as Grant)
  return describeDeniedConsumers(grants, deliveries)
}

function listShovelNotes(vhosts: readonly TranslatedVhost[], version: string): string[] {
  return vhosts.flatMap(({items}) => {
    const itemsOf = (selectedKind: Kind) => items.flatMap(({kind, item}) => (kind === selectedKind ? [item] : []))
    const policiesOf = (kind: Kind) => itemsOf(kind) as NamedPolicy[]
    const rules = {policies: policiesOf(policy), operatorPolicies: policiesOf(operatorPolicy), version}
    return itemsOf(queue).flatMap((item) => {
      const name = describeItemWithVhost({kind: queue, item})
      if (item.type === 'stream') return [`${name} is a stream: its messages stay on the old cluster`]
      const settings = listPossibleSettings({queue: toQueueDefinition(item), rules})
      if (settings.every(({overflow = 'drop-head'}) => overflow === 'drop-head')) return []
      return [
        `${name} rejects publishes when it is full, but this back pressure does not immediately reach publishers on the other cluster`,
      ]
    })
  })
}

interface ItemTranslation {
  /** The object's definition as adapted to the new cluster; `undefined` if the object is not migrated. */
  item?: JsonObject
  note?: string
}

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
  if (!type && !isOnTarget && target.inheritedType !== 'classic')
    return {
      item: {name, description, tags, default_queue_type: 'classic'} as JsonObject,
      note: `keeps classic as its default queue type, although that of the new cluster is ${target.inheritedType}: to convert its queues, add --queue-type quorum`,
    }
  return {item: {name, ...(!isOnTarget && {description, tags}), ...(type && {default_queue_type: type})} as JsonObject}
}

function translateExchange(item: JsonObject, {exchangeTypes}: MigrationTarget): ItemTranslation {
  if (exchangeTypes.has(String(item.type))) return {item}
  return {note: `cannot be created: the new cluster has no exchange type ${quote(String(item.type))}`}
}

function translateParameter(item: JsonObject): ItemTranslation {
  if (item.component !== 'shovel' && !String(item.component).startsWith('federation')) return {item}
  return {
    note: 'is skipped, because it would start moving messages immediately: create it when the migration is finished',
  }
}

/** An existing user keeps its password, which clients or this command may be using. */
function translateUser(item: JsonObject, {users}: MigrationTarget): ItemTranslation {
  const name = String(item.name)
  if (!users.has(name)) return {item}
  return String(users.get(name)?.password_hash) === item.password_hash
    ? {item: {name, limits: item.limits ?? {}}}
    : {note: 'already exists on the new cluster: it keeps its password there, and gets the permissions of the old one'}
}

function translateQueue(item: JsonObject, target: MigrationTarget): ItemTranslation {
  const {version, rejectsTransientQueues} = target
  const {durable, auto_delete, exclusive} = item
  if (exclusive === true) return {}
  if (auto_delete === true) return {note: 'must be declared by its clients, because it is auto-delete'}
  if (durable !== true && rejectsTransientQueues)
    return {
      note: 'must be declared by its clients as durable or exclusive: the new cluster rejects other queues',
    }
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
    note: `loses ${formatList(rejectedArguments)}, which RabbitMQ ${version} rejects`,
  }
}

function translatePolicy(item: JsonObject, {version}: MigrationTarget): ItemTranslation {
  const settings = item.definition as JsonObject
  const rejectedKeys = Object.keys(settings).filter((key) => isRejectedKey(key, version))
  if (rejectedKeys.length === 0) return {item}
  const rejectionText = `${formatList(rejectedKeys)}, which RabbitMQ ${version} rejects`
  return rejectedKeys.length < Object.keys(settings).length
    ? {item: {...item, definition: omitFields(settings, rejectedKeys)}, note: `loses ${rejectionText}`}
    : {note: `is skipped: it has only ${rejectionText}`}
}
