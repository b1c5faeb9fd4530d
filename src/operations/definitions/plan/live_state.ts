import * as session from '../../../client/api/session/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {groupBy} from '../../../lib/collections.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {type ExchangeTopology, findLastingExchanges} from '../../../model/lasting_exchanges.ts'
import type {VhostState} from '../../../model/vhost_state.ts'
import {isInternalItem} from '../../exports/own_objects.ts'
import type {ResourceRef} from '../../state/counts.ts'
import {temporaryObjectName} from '../../temporary.ts'
import {knownVhostExchange} from '../kinds/exchanges.ts'
import {binding, exchange, kinds, parameter, policy, queue, vhost} from '../kinds/index.ts'
import {type DefinitionItem, fetchItems, isInVhost, itemKeyOf, type Kind} from '../kinds/kind.ts'
import {findExportedParameters} from '../kinds/parameters.ts'
import {toLiveItem} from '../kinds/queues.ts'
import {fetchVhostItems} from '../kinds/vhosts.ts'

/** The objects that were fetched from a broker. It may cover only some types and virtual hosts. */
export class LiveState {
  readonly #objects: ReadonlyMap<Kind, ReadonlyMap<string, JsonObject>>
  /** The fetched temporary and migration queues of rmqctl, which `find` and `list` omit. */
  readonly internalQueues: readonly ResourceRef[]
  /** Likewise, the bindings of its queues and exchanges. */
  readonly internalBindings: JsonObject[]

  constructor(
    objects: ReadonlyMap<Kind, ReadonlyMap<string, JsonObject>>,
    internalQueues: readonly ResourceRef[] = [],
    internalBindings: JsonObject[] = [],
  ) {
    this.internalQueues = internalQueues
    this.internalBindings = internalBindings
    this.#objects = objects
  }

  /** Finds a fetched object by the `Kind.identity` fields of `item`. */
  find = (kind: Kind, item: JsonObject): JsonObject | undefined => this.#objects.get(kind)?.get(itemKeyOf(kind, item))

  /** Lists the fetched objects, grouped by type in the order in which `apply` creates the types. */
  list = (): DefinitionItem[] =>
    kinds.flatMap((kind) => Array.from(this.#objects.get(kind)?.values() ?? [], (item) => ({kind, item})))
}

/** The part of a broker to read. */
interface Scope {
  /** The virtual hosts to read; by default, all. Their own definitions are read even if `kinds` omits that type. */
  vhosts?: readonly string[] | undefined
  /** The object types, such as queues, to list in full. */
  kinds: readonly Kind[]
  /** Individual objects to read besides the types in `kinds`, each with at least the fields that identify it. */
  items?: readonly DefinitionItem[]
  /** The states of all `vhosts`, if the caller has just loaded them. Their queues and policies are not read again. */
  states?: readonly VhostState[] | undefined
  /** The items of all `vhosts`, if the caller has just found them and needs only their names. They are not read again. */
  knownVhosts?: JsonObject[] | undefined
}

/**
 * The most queues that a virtual host may have for rmqctl to read its runtime parameters from its definitions export.
 * With more, the export is too slow: its duration grows with the number of queues times the number of bindings.
 */
const maxExportedQueues = 1000

/** Fetches the selected objects from the broker. Nonexistent virtual hosts and rmqctl's internal objects are skipped. */
export async function fetchLiveState(client: HttpClient, scope: Scope): Promise<LiveState> {
  const {items = [], states} = scope
  const listedKinds = new Set(scope.kinds)
  // Whether a binding is pruned depends on its ends.
  if (listedKinds.has(binding)) listedKinds.add(queue).add(exchange)
  const selectItems = (kind: Kind) => items.filter((each) => each.kind === kind).map(({item}) => item)
  const vhostNames = scope.vhosts && [...scope.vhosts, ...selectItems(vhost).map(({name}) => String(name))]
  const hasAllVhosts = !vhostNames || listedKinds.has(vhost)
  const liveVhosts =
    scope.knownVhosts ?? (await (hasAllVhosts ? vhost.list(client, []) : fetchVhostItems(client, vhostNames)))
  const vhosts = liveVhosts.map(({name}) => String(name)).filter((name) => scope.vhosts?.includes(name) ?? true)
  const isWholeCluster =
    hasAllVhosts &&
    vhosts.length > 1 &&
    vhosts.length === liveVhosts.length &&
    session.isAdministrator(await session.whoami(client))

  const fetchNamed = async (kind: Kind) => {
    const named = selectItems(kind).filter((item) => !isInVhost(kind) || vhosts.includes(String(item.vhost)))
    // An interrupted replacement may have left a temporary queue without a journal.
    const temporaryQueues = kind === queue ? named.map(toTemporaryQueue) : []
    const reader = kind === exchange ? knownVhostExchange : kind
    return (await Promise.all([named, temporaryQueues].map((each) => fetchItems(client, reader, each)))).flat()
  }
  const fetchListed = async (kind: Kind) => {
    if (isInVhost(kind) && vhosts.length === 0) return []
    const [onlyVhost] = vhosts.length === 1 && kind === parameter && listedKinds.has(queue) ? vhosts : []
    const isExported = onlyVhost !== undefined && (await fetchOnce(queue)).length <= maxExportedQueues
    const exported = isExported ? await findExportedParameters(client, onlyVhost) : undefined
    return exported ?? ((isWholeCluster && kind.listAll) || kind.list)(client, vhosts)
  }
  const fetched = new Map([[vhost, Promise.resolve(liveVhosts)]])
  const fetchKind = async (kind: Kind) =>
    (states && listLoaded(kind, states)) ?? (listedKinds.has(kind) ? fetchListed(kind) : fetchNamed(kind))
  const fetchOnce = (kind: Kind): Promise<JsonObject[]> => fetched.getOrInsertComputed(kind, () => fetchKind(kind))
  const objects = await Promise.all(
    kinds.map(async (kind) => [kind, indexVisible(kind, await fetchOnce(kind))] as const),
  )
  return new LiveState(
    withoutLastingExchanges(new Map(objects), items),
    (await fetchOnce(queue)).filter(isInternalItem).map(toResourceRef),
    (await fetchOnce(binding)).filter(isInternalItem),
  )
}

/** Lasting exchanges in `named` are kept, because the caller has explicitly asked to read them. */
function withoutLastingExchanges(objects: Map<Kind, Map<string, JsonObject>>, named: readonly DefinitionItem[]) {
  const namedKeys = new Set(named.filter(({kind}) => kind === exchange).map(({item}) => itemKeyOf(exchange, item)))
  const groupByVhost = (kind: Kind) => groupBy([...(objects.get(kind)?.values() ?? [])], (item) => item.vhost)
  const bindingsByVhost = groupByVhost(binding)
  for (const [vhostName, liveExchanges] of groupByVhost(exchange)) {
    const exchanges = liveExchanges.filter((item) => !namedKeys.has(itemKeyOf(exchange, item)))
    const bindings = bindingsByVhost.get(vhostName) ?? []
    const names = findLastingExchanges({exchanges, bindings} as unknown as ExchangeTopology)
    for (const item of exchanges)
      if (names.has(String(item.name))) objects.get(exchange)?.delete(itemKeyOf(exchange, item))
    for (const item of bindings)
      if (names.has(String(item.source))) objects.get(binding)?.delete(itemKeyOf(binding, item))
  }
  return objects
}

const toTemporaryQueue = (item: JsonObject): JsonObject => ({
  ...item,
  name: temporaryObjectName({kind: 'queue', name: String(item.name)}),
})

function listLoaded(kind: Kind, states: readonly VhostState[]): JsonObject[] | undefined {
  if (kind === policy) return states.flatMap(({facts}) => facts.rules.policies.map((each) => policy.normalize(each)))
  if (kind === queue) return states.flatMap(({queues, facts}) => queues.map((each) => toLiveItem(each, facts.vhost)))
  return undefined
}

/**
 * Fetches the virtual hosts and the objects of `selectedKinds`, except built-in ones, shovels that delete themselves,
 * exclusive queues and rmqctl's internal objects. Selecting bindings also selects queues and exchanges.
 *
 * @param onlyVhost the only virtual host to read; default: all
 */
export async function fetchUserDefinedItems(
  client: HttpClient,
  onlyVhost?: string,
  selectedKinds: readonly Kind[] = kinds,
): Promise<DefinitionItem[]> {
  const vhosts = onlyVhost === undefined ? undefined : [onlyVhost]
  const live = await fetchLiveState(client, {vhosts, kinds: selectedKinds.filter((kind) => kind !== vhost)})
  return live.list().filter(({kind, item}) => !kind.isBuiltIn?.(item) && item.exclusive !== true)
}

/** Fetches the objects in a virtual host, with the same exceptions as `fetchUserDefinedItems`. */
export const fetchVhostContents = async (client: HttpClient, name: string): Promise<DefinitionItem[]> =>
  (await fetchUserDefinedItems(client, name, kinds.filter(isInVhost))).filter(({kind}) => isInVhost(kind))

/** Returns the virtual host and name of a queue or an exchange. */
export const toResourceRef = (item: JsonObject): ResourceRef => ({vhost: String(item.vhost), name: String(item.name)})

const indexVisible = (kind: Kind, items: readonly JsonObject[]) =>
  new Map(items.filter((item) => kind === vhost || !isInternalItem(item)).map((item) => [itemKeyOf(kind, item), item]))
