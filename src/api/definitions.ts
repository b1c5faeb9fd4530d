import {byBytes} from '../erlang/byte_order.js'
import type {Json, JsonObject} from '../erlang/json.js'
import {HttpError, ToolError} from '../errors.js'
import type {Http} from '../http/client.js'
import {VhostNotFound} from './broker_errors.js'
import * as session from './session.js'
import * as vhosts from './vhosts.js'

/** All definitions by category, such as users and queues, and the release of the broker. */
export type Definitions = Record<string, Json>

/** The members that identify an item of each category. All but the last name the virtual host or user it belongs to. */
const keys: Record<string, string[]> = {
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

/** The categories that belong to a virtual host. Users do not, and permissions are imported with users. */
const vhostCategories = ['parameters', 'policies', 'queues', 'exchanges', 'bindings'] as const

const categoriesShape = Object.fromEntries(Object.keys(keys).map((category) => [category, 'list?' as const]))

/**
 * Exports definitions as rabbitmqctl does. The API's export lacks the metadata and limits of virtual hosts and the
 * types of queues up to 4.0, contains the cluster's own global parameters, and has another order. See `all_definitions`
 * in rabbit_definitions.erl.
 *
 * @param vhost export only this virtual host
 * @throws VhostNotFound
 */
export async function exportAll(http: Http, vhost?: string): Promise<Definitions> {
  // On 4.x the export of a single virtual host is broken JSON if its name is not ASCII, so everything is exported.
  const [whole, known] = await Promise.all([
    http.get<Record<string, JsonObject[]>>('/definitions', {}, categoriesShape),
    vhosts.list(http, ['name', 'metadata']),
  ])
  if (vhost !== undefined && !known.some(({name}) => name === vhost)) throw new VhostNotFound(vhost)
  const all = vhost === undefined ? whole : selectVhost(whole, vhost)
  const metadata = new Map(known.map((vhost) => [vhost.name, vhost.metadata as JsonObject | undefined]))
  const limits = new Map(
    (all.parameters ?? []).flatMap(({component, vhost, value}) =>
      component === 'vhost-limits' ? [[String(vhost), value as JsonObject] as const] : [],
    ),
  )
  const complete: Record<string, (item: JsonObject) => JsonObject | undefined> = {
    vhosts: ({name, ...vhost}) => ({
      name: String(name),
      limits: vhost.limits ?? limits.get(String(name)) ?? {},
      metadata: metadata.get(String(name)) ?? vhost.metadata ?? {},
    }),
    queues: (queue) => ({type: (queue.arguments as JsonObject)['x-queue-type'] ?? 'classic', ...queue}),
    global_parameters: (parameter) => (String(parameter.name).startsWith('internal') ? undefined : parameter),
  }
  const categories = Object.keys(keys).map((category): [string, Json] => {
    const {[category]: finish = keep} = complete
    const items = (all[category] ?? []).map(finish).filter((item) => item !== undefined)
    return [category, sortBy(items, (item) => getKey(category, item))]
  })
  const {rabbit_version = '', rabbitmq_version = rabbit_version} = whole as Definitions
  return sortMembers(
    Object.fromEntries([...categories, ...Object.entries({rabbit_version, rabbitmq_version})]),
  ) as Definitions
}

/**
 * Selects the definitions of one virtual host. A file that was exported from a single virtual host does not list it,
 * and its items name no virtual host or one under its old name.
 */
export function selectVhost(definitions: JsonObject, vhost: string): Record<string, JsonObject[]> {
  const selected: Record<string, JsonObject[]> = {
    vhosts: getItems(definitions, 'vhosts').filter(({name}) => name === vhost),
  }
  const isOfMany = 'vhosts' in definitions
  for (const category of vhostCategories) {
    const items = getItems(definitions, category)
    selected[category] = isOfMany
      ? items.filter((item) => item.vhost === vhost)
      : items.map((item) => ({...item, vhost}))
  }
  return selected
}

/**
 * Imports definitions and waits until the broker has finished. An error does not undo what was already imported. The
 * API gives its caller all permissions in every new virtual host, which the original does not do, so they are removed
 * again.
 *
 * @throws VhostNotFound, on 3.x; ToolError (69) with the text of the broker
 */
export async function importAll(http: Http, definitions: JsonObject): Promise<void> {
  const before = new Set((await vhosts.list(http, ['name'])).map(({name}) => name))
  const failure = await http.post('/definitions', repairOperatorPolicies(definitions)).then(
    () => undefined,
    (error: unknown) => error,
  )
  if (failure && !HttpError.is(failure, 400, 500)) throw failure
  const names = getItems(definitions, 'vhosts').map(({name}) => String(name))
  const created = names.filter((name) => !before.has(name))
  if (created.length > 0) await removeCreatorPermissions(http, created, getItems(definitions, 'permissions'))
  if (HttpError.is(failure, 400)) throw toRefusal(failure.reason)
  if (failure) throw new ToolError(`${(failure as Error).message} ${partialImport}`, 'unavailable', {cause: failure})
}

/** Keeps the permissions that the definitions themselves contain. */
async function removeCreatorPermissions(http: Http, created: string[], permissions: JsonObject[]): Promise<void> {
  const {name: caller} = await session.whoami(http)
  const given = new Set(permissions.flatMap(({user, vhost}) => (user === caller ? [vhost] : [])))
  for (const vhost of created) if (!given.has(vhost)) await vhosts.removeOwnPermissions(http, vhost)
}

/** Ignores what is not an item; the broker will refuse it. */
const getItems = (definitions: JsonObject, category: string): JsonObject[] => {
  const items = definitions[category]
  return Array.isArray(items) ? items.filter((item) => item !== null && typeof item === 'object') : []
}

/** Whether the broker already has all of these definitions, with the same values. */
export async function areImported(http: Http, definitions: JsonObject): Promise<boolean> {
  const present = await exportAll(http)
  const wanted = repairOperatorPolicies(definitions)
  return Object.keys(keys).every((category) => {
    const items = present[category] as JsonObject[]
    const known = new Map(items.map((item) => [getKey(category, item), sortMembers(item) as JsonObject]))
    return getItems(wanted, category).every((item) => {
      const own = known.get(getKey(category, item))
      if (own === undefined) return false
      return Object.entries(item).every(([name, value]) => isSame(name, sortMembers(value), own[name]))
    })
  })
}

/**
 * Members that only one side has do not count as different: `internal` defaults to false, and limits are also
 * parameters.
 */
function isSame(name: string, value: Json, own: Json | undefined): boolean {
  if (own === undefined) return value === false
  return name === 'limits' || stringifyMember(value) === stringifyMember(own)
}

/**
 * Up to 4.0 rabbitmqctl exports the definition of an operator policy as a list of pairs, such as `[["max-length",3]]`,
 * which no release can import.
 */
function repairOperatorPolicies(definitions: JsonObject): JsonObject {
  const {parameters} = definitions
  if (!Array.isArray(parameters)) return definitions
  return {
    ...definitions,
    parameters: parameters.map((parameter) => (isOperatorPolicy(parameter) ? repairParameter(parameter) : parameter)),
  }
}

const isOperatorPolicy = (parameter: JsonObject) =>
  parameter?.component === 'operator_policy' && Array.isArray((parameter.value as JsonObject | null)?.definition)

const repairParameter = ({value, ...parameter}: JsonObject): JsonObject => {
  const {definition, ...policy} = value as JsonObject
  return {...parameter, value: {...policy, definition: Object.fromEntries(definition as [string, Json][])}}
}

function toRefusal(reason: string): ToolError {
  const [, vhost] = /^no_such_vhost: (".*")$/s.exec(reason) ?? []
  if (vhost !== undefined) return new VhostNotFound(JSON.parse(vhost) as string)
  const isWhole = /body size limit|parse_json/i.test(reason)
  return new ToolError(isWhole ? reason : `${unquoteBinary(reason).trimEnd()}\n${partialImport}`, 'unavailable', {
    layout: 'block',
  })
}

const partialImport = 'Some of the definitions may have been imported.'

/** 4.0.5 prints some reasons as Erlang terms, such as `<<"Validation failed\n">>`. */
function unquoteBinary(reason: string): string {
  const [, inner] = /^<<(".*")>>$/s.exec(reason) ?? []
  try {
    return inner ? (JSON.parse(inner) as string) : reason
  } catch {
    return reason
  }
}

const getKey = (category: string, item: JsonObject) =>
  (keys[category] ?? [])
    .map((name) => (typeof item[name] === 'string' ? item[name] : stringifyMember(sortMembers(item[name] ?? ''))))
    .join('\0')

const keep = (item: JsonObject) => item

const sortBy = <T>(items: T[], key: (item: T) => string): T[] =>
  items
    .map((item) => ({item, key: key(item)}))
    .sort((one, other) => byBytes(one.key, other.key))
    .map(({item}) => item)

/** Sorts the members of every object by name, like small maps in Erlang. */
function sortMembers(value: Json): Json {
  if (Array.isArray(value)) return value.map(sortMembers)
  if (value === null || typeof value !== 'object' || Object.getPrototypeOf(value) !== Object.prototype) return value
  return Object.fromEntries(
    Object.entries(value)
      .sort(([one], [other]) => byBytes(one, other))
      .map(([name, member]) => [name, sortMembers(member)]),
  )
}

const stringifyMember = (value: Json) =>
  JSON.stringify(value, (_, item) => (typeof item === 'bigint' ? `${item}n` : item)) as string
