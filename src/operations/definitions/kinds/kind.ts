import type {HttpClient} from '../../../client/http/client.js'
import {canonical, type Json, type JsonObject} from '../../../lib/json.js'
import {isEmpty} from './values.js'

/** The lists of a definitions file, in the order in which RabbitMQ writes them. */
export const categories = [
  'users',
  'vhosts',
  'permissions',
  'topic_permissions',
  'parameters',
  'global_parameters',
  'policies',
  'queues',
  'exchanges',
  'bindings',
] as const

export type Category = (typeof categories)[number]

/** What the user of the API needs to change objects of a kind. */
export type Access = 'administrator' | 'policymaker' | 'management'

/**
 * One kind of object, such as queues: what tells two of them apart, how a file and the broker spell them, and the requests
 * that change them. Items are JSON objects in the normal form that `normalise` makes.
 */
export interface Kind {
  /** As a plan names it: `queue`. */
  name: string
  /** As `--only` names it: `queues`. */
  plural: string
  category: Category
  /** The members that identify an object. Those in a virtual host begin with `vhost`. */
  identity: readonly string[]
  access: Access
  /** The JSON Schema of an item in a file; kinds that share a category share it. */
  schema: JsonObject
  /** Whether an item of the category is of this kind; by default all are. */
  includes?: (item: JsonObject) => boolean
  /** How a plan calls an object; by default by its name. */
  title?: (item: JsonObject) => string
  /** What a plan says of a new object, such as the type of a queue. */
  detail?: (item: JsonObject) => string
  /**
   * What contradicts itself in an item of a file, as a clause.
   * @param isExported whether a broker has had it so, perhaps since a release that knew less
   */
  contradiction?: (item: JsonObject, isExported: boolean) => string | undefined
  /** Members of which an object has only one, so that a later file which names one removes the others. */
  alternatives?: readonly string[]
  /** Members that are left out stay as they are on the broker. */
  normalise: (item: JsonObject) => JsonObject
  /** The wanted item as the broker would spell it, for a comparison: such as a password as the hash that is there. */
  align?: (wanted: JsonObject, live: JsonObject) => JsonObject
  /** The objects of the given virtual hosts, in normal form; a kind outside virtual hosts lists all. */
  list: (client: HttpClient, vhosts: readonly string[]) => Promise<JsonObject[]>
  /** One object, by the members that identify it. */
  find?: (client: HttpClient, item: JsonObject) => Promise<JsonObject | undefined>
  /** Whether RabbitMQ makes such objects itself, so that files neither create nor change them. */
  isBuiltIn?: (item: JsonObject) => boolean
  /** Whether an apply that was interrupted has left the object behind, so that the next one deletes it. */
  isLeftover?: (item: JsonObject) => boolean
  /** Whether `--prune` leaves an object alone that no file lists. */
  isSpared?: (item: JsonObject) => boolean
  /**
   * Why the broker would refuse an item, as a clause; asked before the first change.
   * @param live the object that is there, if any
   * @param release such as `4.0.5`
   */
  objection?: (item: JsonObject, live: JsonObject | undefined, release: string) => string | undefined
  /** An item as RabbitMQ's definitions have it; by default its normal form. */
  definition?: (item: JsonObject) => JsonObject
  /** Whether an administrator creates and changes such objects with an import, which takes many at once. */
  isImported?: true
  create: (client: HttpClient, item: JsonObject) => Promise<unknown>
  /** Missing where the broker can only delete and recreate an object. */
  update?: (client: HttpClient, item: JsonObject, live: JsonObject) => Promise<unknown>
  remove: (client: HttpClient, item: JsonObject, isLossAllowed: boolean) => Promise<unknown>
}

/** A kind whose objects can be asked for one by one. */
export type FindableKind = Kind & Required<Pick<Kind, 'find'>>

/** The items of several virtual hosts, asked for one after the other where there are many. */
export async function listEach<T>(vhosts: readonly string[], list: (vhost: string) => Promise<T[]>): Promise<T[]> {
  const all: T[] = []
  for (let at = 0; at < vhosts.length; at += 8)
    for (const items of await Promise.all(vhosts.slice(at, at + 8).map(list))) for (const item of items) all.push(item)
  return all
}

/** Whether objects of a kind are in a virtual host. */
export const isInVhost = ({identity}: Kind): boolean => identity[0] === 'vhost'

/** An item as RabbitMQ's definitions have it. */
export const definitionOf = (kind: Kind, item: JsonObject): JsonObject => kind.definition?.(item) ?? item

/** A text that only this object has. */
export const keyOf = (kind: Kind, item: JsonObject): string =>
  kind.identity.reduce((key, member) => {
    const value = item[member]
    return `${key}\0${typeof value === 'string' ? value : canonical(value)}`
  }, kind.plural)

/** The name that `--only` and `owns` look at: of a binding that of its destination, of a permission that of the user. */
export const nameOf = (item: JsonObject): string => String(item.destination ?? item.name ?? item.user ?? item.vhost)

/** Whether a member may be left out of a file, since its value is the default or holds nothing. */
export const isUsual = ({schema}: Kind, name: string, value: Json): boolean =>
  isEmpty(value) ||
  canonical(value) === canonical((schema.properties as Record<string, {default?: Json}>)[name]?.default)
