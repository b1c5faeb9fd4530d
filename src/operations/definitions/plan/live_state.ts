import type {HttpClient} from '../../../client/http/client.js'
import type {JsonObject} from '../../../lib/json.js'
import {isOwn} from '../../messages/move/temporary.js'
import {binding, exchange, kinds, permission, queue, user, vhost} from '../kinds/index.js'
import {isInVhost, type Kind, keyOf} from '../kinds/kind.js'

/** What a broker has of some kinds in some virtual hosts, each object by its key. */
export class Live {
  readonly #objects: ReadonlyMap<Kind, ReadonlyMap<string, JsonObject>>

  constructor(objects: ReadonlyMap<Kind, ReadonlyMap<string, JsonObject>>) {
    this.#objects = objects
  }

  /** @param wanted an item with at least the members that identify it */
  find = (kind: Kind, wanted: JsonObject): JsonObject | undefined => this.#objects.get(kind)?.get(keyOf(kind, wanted))

  /** All objects of a kind that was read. */
  all = (kind: Kind): JsonObject[] => [...(this.#objects.get(kind)?.values() ?? [])]
}

/** The kinds of objects that others belong to. */
const neighbours = (kind: Kind): Kind[] => (kind === permission ? [user] : kind === binding ? [queue, exchange] : [])

/** Reads what files concern, and no more: some kinds, in some virtual hosts. */
export async function readLive(client: HttpClient, of: readonly Kind[], vhosts: Iterable<string>): Promise<Live> {
  const wanted = new Set(of.flatMap((kind) => [kind, ...neighbours(kind)]))
  const known = await vhost.list(client, [])
  const there = [...vhosts].filter((name) => known.some((each) => each.name === name))
  const read = async (kind: Kind): Promise<[Kind, Map<string, JsonObject>]> => {
    if (kind === vhost) return [kind, byKey(kind, known)]
    const isRead = wanted.has(kind) && (there.length > 0 || !isInVhost(kind))
    const all = isRead ? await kind.list(client, there) : []
    return [
      kind,
      byKey(
        kind,
        all.filter((item) => !isOurs(item)),
      ),
    ]
  }
  return new Live(new Map(await Promise.all(kinds.map(read))))
}

/**
 * Reads all that people have made.
 * @param chosen a single virtual host; all if it is missing
 */
export async function readAll(client: HttpClient, chosen?: string): Promise<{kind: Kind; item: JsonObject}[]> {
  const names = chosen === undefined ? (await vhost.list(client, [])).map(({name}) => String(name)) : [chosen]
  const live = await readLive(client, kinds, names)
  return kinds.flatMap((kind) =>
    live
      .all(kind)
      .filter((item) => !kind.isBuiltIn?.(item) && item.exclusive !== true)
      .filter((item) => kind !== vhost || names.includes(String(item.name)))
      .map((item) => ({kind, item})),
  )
}

/** What rmqctl uses at this moment, or needs to finish an earlier run, is nobody's business. */
const isOurs = (item: JsonObject) =>
  [item.name, item.source, item.destination, item.user].some((each) => typeof each === 'string' && isOwn(each))

const byKey = (kind: Kind, items: readonly JsonObject[]) => new Map(items.map((item) => [keyOf(kind, item), item]))
