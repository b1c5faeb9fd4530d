import {effectivePolicy, type PolicyRules} from '../../client/api/effective_policy.js'
import type {Queue} from '../../client/api/queue.js'
import {listRefusedArguments} from '../../client/api/queue_arguments.js'
import {Retention} from '../../client/api/retention.js'
import {isAtLeast} from '../../client/api/versions.js'
import type {HttpClient} from '../../client/http/client.js'
import type {JsonObject} from '../../lib/json.js'
import {groupsOf, listed} from '../../lib/text.js'
import {asExport} from '../definitions/apply/undo.js'
import {exchange, operatorPolicy, parameter, policy, queue, user, vhost} from '../definitions/kinds/index.js'
import {isInVhost, type Kind} from '../definitions/kinds/kind.js'
import {fullNameIn, quoted} from '../definitions/load/naming.js'
import {partnersFor, toQuorum, whyClassic} from '../definitions/plan/conversion.js'
import {readAll} from '../definitions/plan/live_state.js'

/** The new cluster, as far as it decides what it can get. */
export interface Target {
  release: string
  /** The hash of the password of each user. */
  users: ReadonlyMap<string, string>
  /** The default queue type of each virtual host. */
  vhosts: ReadonlyMap<string, string | undefined>
  exchangeTypes: ReadonlySet<string>
  /** Whether it refuses queues that are neither durable nor exclusive. */
  refusesTransient: boolean
  /** The type that durable queues get. By default they keep theirs, unless the virtual host is made for quorum queues. */
  queueType?: string | undefined
}

/** The type that clients get which name none. */
const typeIn = ({queueType, vhosts}: Target, name: unknown): string | undefined =>
  queueType ?? (vhosts.get(String(name)) === 'quorum' ? 'quorum' : undefined)

export interface Translation {
  definitions: JsonObject
  /** What the new cluster does not get, or gets in another way, as sentences without full stops. */
  notes: string[]
}

/**
 * Makes definitions for a new cluster out of what the old one has.
 * @param chosen a single virtual host; all if it is missing
 */
export async function translate(old: HttpClient, target: Target, chosen?: string): Promise<Translation> {
  const notes: string[] = []
  const all = await readAll(old, chosen)
  const permitted = new Set(all.map(({item}) => item.user))
  const isNeeded = ({kind, item}: Item) => kind !== user || chosen === undefined || permitted.has(item.name)
  const converted = new Set<JsonObject>()
  const items = all.filter(isNeeded).flatMap(({kind, item}) => {
    const {item: changed, note} = changes.get(kind)?.(item, target) ?? {item}
    if (note !== undefined) notes.push(`${fullNameIn({kind, item})} ${note}`)
    if (changed && changed.type !== item.type) converted.add(changed)
    return changed ? [{kind, item: changed}] : []
  })
  const {release} = target
  for (const note of behaviourNotes(items, release)) notes.push(note)
  return {definitions: asExport(release, [...items, ...partners(items, converted, release)]), notes}
}

interface Item {
  kind: Kind
  item: JsonObject
}

/** The queues of each virtual host, with its policies. */
const byVhost = (items: readonly Item[], release: string): {queues: JsonObject[]; rules: PolicyRules}[] =>
  groupsOf(
    items.filter(({kind}) => isInVhost(kind)),
    ({item}) => item.vhost,
  ).map((own) => {
    const of = (wanted: Kind) => own.flatMap(({kind, item}) => (kind === wanted ? [item] : []))
    const rules = {policies: of(policy), operatorPolicies: of(operatorPolicy), release} as unknown as PolicyRules
    return {queues: of(queue), rules}
  })

/** The policies that converted queues need, since those of classic queues do not apply to them. */
const partners = (items: readonly Item[], converted: ReadonlySet<JsonObject>, release: string): Item[] =>
  byVhost(items, release).flatMap(({queues, rules}) => {
    const quorum = queues.filter((item) => converted.has(item))
    return partnersFor(quorum, rules).map((item) => ({kind: policy, item}))
  })

/** Names the queues that both clusters have, and that do not work as one. */
const behaviourNotes = (items: readonly Item[], release: string): string[] =>
  byVhost(items, release).flatMap(({queues, rules}) =>
    queues.flatMap((item) => {
      const name = fullNameIn({kind: queue, item})
      const own = item as unknown as Queue
      if (own.type === 'stream') return [`${name} is a stream: its messages stay on the old cluster`]
      const {dropsOldest} = new Retention(own, effectivePolicy({queue: own.name, type: own.type}, rules), release)
      return dropsOldest
        ? []
        : [`${name} refuses messages when it is full, but publishers on the other cluster notice that only later`]
    }),
  )

interface Change {
  /** Missing for what the new cluster does not get. */
  item?: JsonObject
  note?: string
}

/** What differs on the new cluster, by kind. */
const changes = new Map<Kind, (item: JsonObject, target: Target) => Change>([
  [user, changeUser],
  [
    vhost,
    ({name, description, tags, default_queue_type: before}, target) => {
      const type = typeIn(target, name) ?? before
      const isThere = target.vhosts.has(String(name))
      return {item: {name, ...(!isThere && {description, tags}), ...(type && {default_queue_type: type})} as JsonObject}
    },
  ],
  [
    exchange,
    (item, {exchangeTypes}) =>
      exchangeTypes.has(String(item.type))
        ? {item}
        : {note: `cannot be created: the new cluster has no exchange type ${quoted(String(item.type))}`},
  ],
  [queue, changeQueue],
  [policy, changePolicy],
  [operatorPolicy, changePolicy],
  [
    parameter,
    (item) =>
      item.component === 'shovel' || String(item.component).startsWith('federation')
        ? {note: 'is left out, since it would carry messages at once: create it when the migration is finished'}
        : {item},
  ],
])

/** Somebody may log in there with another password, such as this command. */
function changeUser(item: JsonObject, {users}: Target): Change {
  const name = String(item.name)
  if (!users.has(name)) return {item}
  return users.get(name) === item.password_hash
    ? {}
    : {note: 'is on the new cluster already: it keeps its password there, and gets the permissions of the old one'}
}

function changeQueue(item: JsonObject, target: Target): Change {
  const {release, refusesTransient} = target
  const {durable, auto_delete, exclusive} = item
  if (exclusive === true) return {}
  if (auto_delete === true) return {note: 'is left to its clients, since it is auto-delete'}
  if (durable !== true && refusesTransient)
    return {note: 'is left to its clients: the new cluster refuses queues that are neither durable nor exclusive'}
  const isChanged = typeIn(target, item.vhost) === 'quorum' && item.type === 'classic' && whyClassic(item) === undefined
  const wanted = isChanged ? toQuorum(item) : item
  const own = wanted.arguments as JsonObject
  const refused = listRefusedArguments(String(wanted.type), own, release)
  if (refused.length === 0) return {item: wanted}
  const kept = Object.entries(own).filter(([name]) => !refused.includes(name))
  return {
    item: {...wanted, arguments: Object.fromEntries(kept)},
    note: `loses ${listed(refused)}, which RabbitMQ ${release} refuses`,
  }
}

function changePolicy(item: JsonObject, {release}: Target): Change {
  const isRefused = (setting: string) =>
    (setting.startsWith('ha-') && isAtLeast(release, '4.0')) ||
    (setting === 'queue-master-locator' && isAtLeast(release, '4.3'))
  const all = Object.entries(item.definition as JsonObject)
  const kept = all.filter(([setting]) => !isRefused(setting))
  if (kept.length === all.length) return {item}
  const refusal = `${listed(all.map(([setting]) => setting).filter(isRefused))}, which RabbitMQ ${release} refuses`
  return kept.length > 0
    ? {item: {...item, definition: Object.fromEntries(kept)}, note: `loses ${refusal}`}
    : {note: `is left out: it has only ${refusal}`}
}
