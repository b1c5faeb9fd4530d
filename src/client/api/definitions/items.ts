import {sortEntries} from '../../../lib/byte_order.ts'
import {mapValues} from '../../../lib/collections.ts'
import {isObject, type Json, type JsonObject} from '../../../lib/json.ts'

/** All definitions by category, such as `users` and `queues`, and the RabbitMQ version. */
export type Definitions = Record<string, Json>

/** The fields that identify an object in each list of a definitions file. Exports are sorted by them, in this order. */
export const identityFields: Record<string, string[]> = {
  users: ['name'],
  vhosts: ['name'],
  permissions: ['vhost', 'user'],
  topic_permissions: ['vhost', 'user', 'exchange'],
  parameters: ['vhost', 'component', 'name'],
  global_parameters: ['name'],
  policies: ['vhost', 'name'],
  queues: ['vhost', 'name'],
  exchanges: ['vhost', 'name'],
  bindings: ['vhost', 'source', 'destination_type', 'destination', 'routing_key', 'arguments'],
}

/** The categories of a single virtual host. Permissions are excluded, because they depend on cluster-wide users. */
export const vhostCategories = ['parameters', 'policies', 'queues', 'exchanges', 'bindings'] as const

/** Returns the objects that can have arguments: queues, exchanges and bindings. */
export const listArgumentOwners = (definitions: Record<string, unknown>) =>
  ['queues', 'exchanges', 'bindings'].flatMap((category) => getItems(definitions, category))

/** Names a queue, exchange or binding for an error or a warning, such as `'orders' in vhost '/'`. */
export const describeOwner = ({name, source, destination, vhost}: JsonObject) =>
  `${name === undefined ? `the binding of '${source}' to '${destination}'` : `'${name}'`}${vhost ? ` in vhost '${vhost}'` : ''}`

/**
 * Selects the definition of `vhost` and its objects in `vhostCategories`. A file without a `vhosts` list is the export
 * of a single virtual host. Its objects are then assigned to `vhost`, even if they name another virtual host.
 */
export function selectVhost(definitions: JsonObject, vhost: string): Record<string, JsonObject[]> {
  const selected: Record<string, JsonObject[]> = {
    vhosts: getItems(definitions, 'vhosts').filter(({name}) => name === vhost),
  }
  const isClusterExport = 'vhosts' in definitions
  for (const category of vhostCategories) {
    const items = getItems(definitions, category)
    selected[category] = isClusterExport
      ? items.filter((item) => item.vhost === vhost)
      : items.map((item) => ({...item, vhost}))
  }
  return selected
}

/** Returns the objects in one category. Entries that are not objects are skipped; the broker rejects them. */
export const getItems = (definitions: Record<string, unknown>, category: string): JsonObject[] => {
  const items = definitions[category]
  return Array.isArray(items) ? items.filter((item) => item !== null && typeof item === 'object') : []
}

/** Copies definitions, and converts each object with the function that `maps` has for its category. */
export const mapItems = (definitions: JsonObject, maps: Record<string, (item: JsonObject) => JsonObject>): JsonObject =>
  mapValues(definitions, (items, category) => {
    const map = Object.hasOwn(maps, category) && maps[category]
    return map && Array.isArray(items) ? items.map((item) => (isObject(item) ? map(item) : item)) : items
  })

/** Returns a string that identifies an object within its category, such as `queues`; see `identityFields`. */
export const getKey = (category: string, item: JsonObject) =>
  (identityFields[category] ?? [])
    .map((name) => (typeof item[name] === 'string' ? item[name] : stringifyField(sortKeys(item[name] ?? ''))))
    .join('\0')

/** Sorts the keys of every object recursively, like small maps in Erlang. */
export function sortKeys(value: Json): Json {
  if (Array.isArray(value)) return value.map(sortKeys)
  if (!isObject(value) || Object.getPrototypeOf(value) !== Object.prototype) return value
  return Object.fromEntries(sortEntries(value).map(([name, field]) => [name, sortKeys(field)]))
}

const stringifyField = (value: Json) =>
  JSON.stringify(value, (_, item) => (typeof item === 'bigint' ? `${item}n` : item)) as string
