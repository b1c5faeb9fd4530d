import {findOrList} from '../../../client/api/lookup.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {groupValues} from '../../../lib/collections.ts'
import {isSameJson, type Json, type JsonObject, toCanonicalJson} from '../../../lib/json.ts'
import {mapConcurrently} from '../../../lib/parallel.ts'
import type {FeatureName} from '../../../model/capabilities.ts'
import type {AccessLevel} from '../../preflight.ts'
import type {IdlePeriods} from '../../state/idle_queues.ts'
import {isEmptyValue} from './values.ts'

/** The top-level lists of a definitions file, in the order in which RabbitMQ exports them. */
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

/**
 * A type of broker object, such as queues. An `item` parameter is one object as `normalize` returns it, except in
 * `includes`, `findFieldConflict` and `normalize` itself.
 */
export interface Kind {
  /** The singular name of the object type, as shown in a plan, such as `queue`. */
  name: string
  /** The plural name of the object type, which `--only` accepts, such as `queues`. */
  plural: string
  category: Category
  /** The fields that identify an object. The first is `vhost` if the object belongs to a virtual host. */
  identity: readonly string[]
  access: AccessLevel
  /** The JSON Schema of one object in a definitions file. Types that share a list, such as `parameters`, share a schema. */
  schema: JsonObject
  /** Whether an entry in the file is of this type, where several types share a list such as `parameters`. Default: always. */
  includes?: (item: JsonObject) => boolean
  /** The display name of an object in a plan. Default: its name. */
  title?: (item: JsonObject) => string
  /** A short description, such as the type of a queue, that a plan may show for an object it creates or deletes. */
  detail?: (item: JsonObject) => string
  /** Describes conflicting fields of an object in a definitions file, as a clause, or returns `undefined`. */
  findFieldConflict?: (item: JsonObject) => string | undefined
  listArgumentProblems?: (item: JsonObject) => ArgumentProblem[]
  /** Fields of which an object has at most one. An override file that sets one removes the others. */
  mutuallyExclusiveFields?: readonly string[]
  /** Converts an object from a file or the broker to a comparable form. Omitted top-level fields are not compared. */
  normalize: (item: JsonObject) => JsonObject
  /** Adapts `desired` for comparison with `live`, for example by dropping a password that matches the stored hash. */
  align?: (desired: JsonObject, live: JsonObject, versions?: readonly string[]) => JsonObject
  /** Fetches the normalised objects in `vhosts`. Cluster-wide types ignore `vhosts`. */
  list: (client: HttpClient, vhosts: readonly string[]) => Promise<JsonObject[]>
  /** Lists the objects of all virtual hosts with fewer requests than `list`. It is used only for administrators. */
  listAll?: Kind['list']
  /** Fetches one object by its identity fields; `undefined` if it does not exist. */
  find?: (client: HttpClient, item: JsonObject) => Promise<JsonObject | undefined>
  /** Whether files ignore the object, as built in (`amq.topic`) or temporary (a shovel that deletes itself). */
  isBuiltIn?: (item: JsonObject) => boolean
  /** Whether the object is a temporary policy of an interrupted `apply`, which is deleted even without `--prune`. */
  isLeftover?: (item: JsonObject) => boolean
  /** Whether `--prune` keeps the object even though no file lists it. */
  isExemptFromPrune?: (item: JsonObject) => boolean
  /**
   * Returns why the broker or rmqctl would reject an object, as a clause, or `undefined`. A plan calls it for each object
   * that it would write, so an object that the broker already has passes.
   */
  findBlocker?: (item: JsonObject, live: JsonObject | undefined, version: string) => string | undefined
  /** Like `findBlocker`, for the deletion of a live object. */
  findRemovalBlocker?: (live: JsonObject, version: string) => string | undefined
  /** Lists the version-dependent RabbitMQ features needed to create or update an object. Default: `listItemFeatures`. */
  listFeatures?: (item: JsonObject, live: JsonObject | undefined) => FeatureName[]
  /** Converts a result of `normalize` to RabbitMQ's definitions format. By default, it is used unchanged. */
  toDefinition?: (item: JsonObject) => JsonObject
  /** Whether an administrator's `apply` may create and update these objects in bulk, through an import. */
  isImportable?: true
  /** @param keepsGrant for a virtual host, whether its creator keeps the permissions that the API grants */
  create: (client: HttpClient, item: JsonObject, keepsGrant?: boolean) => Promise<unknown>
  /** Changes an existing object. Absent if the broker cannot do that, so that the object must be replaced. */
  update?: (client: HttpClient, item: JsonObject, live: JsonObject) => Promise<unknown>
  remove: (client: HttpClient, item: JsonObject, isLossAllowed: boolean, idlePeriods: IdlePeriods) => Promise<unknown>
}

/** An argument that has an invalid value, or does not suit the type of its queue. */
export interface ArgumentProblem {
  name: string
  /** A clause, such as `arguments.x-max-length must be an integer`. */
  message: string
  /** Whether any version of RabbitMQ declares the object nevertheless, so that an export or a dump may have it. */
  canBeHeld: boolean
}

export interface DefinitionItem {
  kind: Kind
  item: JsonObject
  /** The definition for display, with `${env:…}` and `${file:…}` in place of secrets. Absent if it is not from a file. */
  redactedItem?: JsonObject | undefined
}

/** Returns the JSON Schema of an object in a definitions file that allows no fields other than `properties`. */
export const itemSchema = (required: readonly string[], properties: JsonObject): JsonObject => ({
  type: 'object',
  required,
  additionalProperties: false,
  properties,
})

export type FindableKind = Kind & Required<Pick<Kind, 'find'>>

/** Calls `list` for each virtual host, at most eight at a time, and concatenates the results. */
export async function listAcrossVhosts<T>(
  vhosts: readonly string[],
  list: (vhost: string) => Promise<T[]>,
): Promise<T[]> {
  return (await mapConcurrently(vhosts, list)).flat()
}

/** Fetches the normalised live versions of `items`, possibly with other objects of their virtual hosts. */
export async function fetchItems(client: HttpClient, kind: Kind, items: readonly JsonObject[]): Promise<JsonObject[]> {
  if (items.length === 0) return []
  const {find} = kind
  const list = () => kind.list(client, [...new Set(items.map((item) => String(item.vhost)))])
  const distinctItems = groupValues(items, (item) => itemKeyOf(kind, item)).map(([first]) => first)
  return find ? findOrList(distinctItems, (item) => find(client, item), list) : list()
}

/** Whether objects of a kind belong to a virtual host. */
export const isInVhost = ({identity}: Kind): boolean => identity[0] === 'vhost'

/** Converts an object from the normalised form used for comparisons to RabbitMQ's definitions format. */
export const toDefinition = (kind: Kind, item: JsonObject): JsonObject => kind.toDefinition?.(item) ?? item

/** Returns a unique map key for a broker object, from its type and the fields in `Kind.identity`, such as `vhost` and `name`. */
export const itemKeyOf = (kind: Kind, item: JsonObject): string =>
  kind.identity.reduce((key, field) => {
    const value = item[field]
    return `${key}\0${typeof value === 'string' ? value : toCanonicalJson(value)}`
  }, kind.plural)

/** Returns the name that `--only` and `rmqctl.owns` match for an object, such as the destination of a binding. */
export const nameOf = (item: JsonObject): string => String(item.destination ?? item.name ?? item.user ?? item.vhost)

/** Whether the value of a field is empty, or is the default in the object type's schema. */
export const isDefaultValue = ({schema}: Kind, name: string, value: Json): boolean =>
  isEmptyValue(value) || isSameJson(value, (schema.properties as Record<string, {default?: Json}>)[name]?.default)
