import {listNames} from '../../../client/api/vhosts.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {JsonObject} from '../../../lib/json.js'
import type {VhostState} from '../../../model/vhost_state.js'
import type {ResourceRef} from '../../state/counts.js'
import {isRmqctlObject} from '../../temporary.js'
import {binding, exchange, kinds, permission, policy, queue, user, vhost} from '../kinds/index.js'
import {type DefinitionItem, isInVhost, type Kind, keyOf} from '../kinds/kind.js'
import {toLiveItem} from '../kinds/queues.js'

/** The objects on a broker, for some kinds and virtual hosts, indexed by kind and key. */
export class LiveState {
  readonly #objects: ReadonlyMap<Kind, ReadonlyMap<string, JsonObject>>

  constructor(
    objects: ReadonlyMap<Kind, ReadonlyMap<string, JsonObject>>,
    /** The queues of rmqctl, which `objects` omits. */
    readonly internalQueues: readonly ResourceRef[] = [],
  ) {
    this.#objects = objects
  }

  /** @param item an item with at least its identity fields */
  find = (kind: Kind, item: JsonObject): JsonObject | undefined => this.#objects.get(kind)?.get(keyOf(kind, item))

  /** Lists the fetched objects, in the order of their kinds. */
  list = (): DefinitionItem[] =>
    kinds.flatMap((kind) => Array.from(this.#objects.get(kind)?.values() ?? [], (item) => ({kind, item})))
}

/**
 * Fetches the objects of the requested kinds, and of the kinds that they depend on, in the given virtual hosts. The
 * list of virtual hosts is always fetched. Nonexistent virtual hosts and rmqctl's internal objects are skipped.
 *
 * @param states all of these virtual hosts, if they have just been loaded
 */
export async function fetchLiveState(
  client: HttpClient,
  requestedKinds: readonly Kind[],
  vhosts: Iterable<string>,
  states?: readonly VhostState[],
): Promise<LiveState> {
  const requiredKinds = new Set(requestedKinds)
  if (requiredKinds.has(permission)) requiredKinds.add(user)
  if (requiredKinds.has(binding)) requiredKinds.add(queue).add(exchange)
  const liveVhosts = await vhost.list(client, [])
  const existingVhosts = [...vhosts].filter((name) => liveVhosts.some((liveVhost) => liveVhost.name === name))
  let internalQueues: ResourceRef[] = []
  const fetchKind = async (kind: Kind): Promise<[Kind, Map<string, JsonObject>]> => {
    if (kind === vhost) return [kind, indexByKey(kind, liveVhosts)]
    const shouldFetch = requiredKinds.has(kind) && (existingVhosts.length > 0 || !isInVhost(kind))
    const items = shouldFetch ? ((states && listLoaded(kind, states)) ?? (await kind.list(client, existingVhosts))) : []
    if (kind === queue) internalQueues = items.filter(isInternalItem).map(toResourceRef)
    const visibleItems = items.filter((item) => !isInternalItem(item))
    return [kind, indexByKey(kind, visibleItems)]
  }
  return new LiveState(new Map(await Promise.all(kinds.map(fetchKind))), internalQueues)
}

function listLoaded(kind: Kind, states: readonly VhostState[]): JsonObject[] | undefined {
  if (kind === policy) return states.flatMap(({facts}) => facts.rules.policies.map((each) => policy.normalize(each)))
  if (kind === queue) return states.flatMap(({queues, facts}) => queues.map((each) => toLiveItem(each, facts.vhost)))
  return undefined
}

/**
 * Fetches all objects except built-in ones, exclusive queues and rmqctl's internal objects.
 *
 * @param onlyVhost the only virtual host to read; default: all
 */
export async function fetchUserDefinedItems(
  client: HttpClient,
  onlyVhost?: string,
  selectedKinds: readonly Kind[] = kinds,
): Promise<DefinitionItem[]> {
  const vhostNames = onlyVhost === undefined ? await listNames(client) : [onlyVhost]
  const isSelected = ({kind, item}: DefinitionItem) => kind !== vhost || vhostNames.includes(String(item.name))
  const live = await fetchLiveState(client, selectedKinds, vhostNames)
  return live
    .list()
    .filter(({kind, item}) => !kind.isBuiltIn?.(item) && item.exclusive !== true)
    .filter(isSelected)
}

/** Fetches all objects in a virtual host except built-in ones, exclusive queues and rmqctl's internal objects. */
export const fetchVhostContents = async (client: HttpClient, name: string): Promise<DefinitionItem[]> =>
  (await fetchUserDefinedItems(client, name, kinds.filter(isInVhost))).filter(({kind}) => isInVhost(kind))

/** Objects that rmqctl is using, or needs in order to finish an interrupted run, are not part of the live state. */
export const isInternalItem = (item: JsonObject) =>
  [item.name, item.source, item.destination, item.user].some((name) => typeof name === 'string' && isRmqctlObject(name))

/** Identifies a queue or an exchange. */
export const toResourceRef = (item: JsonObject): ResourceRef => ({vhost: String(item.vhost), name: String(item.name)})

const indexByKey = (kind: Kind, items: readonly JsonObject[]) => new Map(items.map((item) => [keyOf(kind, item), item]))
