import type {HttpClient} from '../../../client/http/client.js'
import type {JsonObject} from '../../../lib/json.js'
import {isRmqctlObject} from '../../messages/move/temporary.js'
import {binding, exchange, kinds, permission, queue, user, vhost} from '../kinds/index.js'
import {isInVhost, type Kind, keyOf} from '../kinds/kind.js'

/** The objects on a broker, for some kinds and virtual hosts, indexed by kind and key. */
export class LiveState {
  readonly #objects: ReadonlyMap<Kind, ReadonlyMap<string, JsonObject>>

  constructor(objects: ReadonlyMap<Kind, ReadonlyMap<string, JsonObject>>) {
    this.#objects = objects
  }

  /** @param item an item with at least its identity fields */
  find = (kind: Kind, item: JsonObject): JsonObject | undefined => this.#objects.get(kind)?.get(keyOf(kind, item))

  /** Lists the objects of a kind; empty if the kind was not fetched. */
  list = (kind: Kind): JsonObject[] => [...(this.#objects.get(kind)?.values() ?? [])]
}

const listDependencyKinds = (kind: Kind): Kind[] =>
  kind === permission ? [user] : kind === binding ? [queue, exchange] : []

/**
 * Fetches the objects of the requested kinds, and of the kinds that they depend on, in the given virtual hosts. The
 * list of virtual hosts is always fetched. Nonexistent virtual hosts and rmqctl's internal objects are skipped.
 */
export async function fetchLiveState(
  client: HttpClient,
  requestedKinds: readonly Kind[],
  vhosts: Iterable<string>,
): Promise<LiveState> {
  const requiredKinds = new Set(requestedKinds.flatMap((kind) => [kind, ...listDependencyKinds(kind)]))
  const liveVhosts = await vhost.list(client, [])
  const existingVhosts = [...vhosts].filter((name) => liveVhosts.some((liveVhost) => liveVhost.name === name))
  const fetchKind = async (kind: Kind): Promise<[Kind, Map<string, JsonObject>]> => {
    if (kind === vhost) return [kind, indexByKey(kind, liveVhosts)]
    const shouldFetch = requiredKinds.has(kind) && (existingVhosts.length > 0 || !isInVhost(kind))
    const items = shouldFetch ? await kind.list(client, existingVhosts) : []
    return [
      kind,
      indexByKey(
        kind,
        items.filter((item) => !isInternalItem(item)),
      ),
    ]
  }
  return new LiveState(new Map(await Promise.all(kinds.map(fetchKind))))
}

/**
 * Fetches all objects except built-in ones, exclusive queues and rmqctl's internal objects.
 *
 * @param onlyVhost the only virtual host to read; default: all
 */
export async function fetchUserDefinedItems(
  client: HttpClient,
  onlyVhost?: string,
): Promise<{kind: Kind; item: JsonObject}[]> {
  const vhostNames =
    onlyVhost === undefined ? (await vhost.list(client, [])).map(({name}) => String(name)) : [onlyVhost]
  const live = await fetchLiveState(client, kinds, vhostNames)
  return kinds.flatMap((kind) =>
    live
      .list(kind)
      .filter((item) => !kind.isBuiltIn?.(item) && item.exclusive !== true)
      .filter((item) => kind !== vhost || vhostNames.includes(String(item.name)))
      .map((item) => ({kind, item})),
  )
}

/** Objects that rmqctl is using, or needs in order to finish an interrupted run, are not part of the live state. */
const isInternalItem = (item: JsonObject) =>
  [item.name, item.source, item.destination, item.user].some((name) => typeof name === 'string' && isRmqctlObject(name))

const indexByKey = (kind: Kind, items: readonly JsonObject[]) => new Map(items.map((item) => [keyOf(kind, item), item]))
