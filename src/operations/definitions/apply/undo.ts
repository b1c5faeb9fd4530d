import * as overview from '../../../client/api/overview.ts'
import * as permissions from '../../../client/api/permissions/index.ts'
import {omitTemporary} from '../../../client/api/permissions/marker.ts'
import {ignoreNotFound} from '../../../client/broker_errors.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {ignoreStatus} from '../../../lib/errors.ts'
import type {Json, JsonObject} from '../../../lib/json.ts'
import {binding, exchange, permission, topicPermission, user, vhost} from '../kinds/index.ts'
import {type Category, categories, type DefinitionItem, itemKeyOf, type Kind, toDefinition} from '../kinds/kind.ts'
import {fetchVhostContents} from '../plan/live_state.ts'
import {type Change, changesDefaultType} from '../plan/plan.ts'

/**
 * Builds definitions that revert the given changes: they restore updated and deleted objects, but not messages, and
 * mark created objects as absent. Like any definitions, they may need options such as `--replace` to be applied.
 */
export async function buildUndoDefinitions(client: HttpClient, changes: readonly Change[]): Promise<JsonObject> {
  const {rabbitmq_version} = await overview.get(client)
  const previousItems = new Map<string, DefinitionItem>()
  const remember = (kind: Kind, item: JsonObject) => previousItems.set(itemKeyOf(kind, item), {kind, item})
  for (const {kind, action, live, effects} of changes) {
    if (live) remember(kind, live)
    for (const dependent of effects.bindings ?? []) remember(binding, dependent)
    if (action !== 'delete' || !live) continue
    for (const dependent of await fetchDependents(client, kind, live)) remember(dependent.kind, dependent.item)
  }
  // A file leaves an omitted default queue type unchanged, and the API cannot remove one.
  for (const {live} of changes.filter(changesDefaultType)) remember(vhost, {default_queue_type: 'classic', ...live})
  const creations = changes.filter(({action}) => action === 'create')
  return {
    // Marks the definitions as an export, in which a binding may refer to a queue that no longer exists.
    rabbitmq_version,
    rmqctl: {absent: groupByCategory(creations.map(({kind, item}) => [kind.category, pickIdentityFields(kind, item)]))},
    ...groupByCategory([...previousItems.values()].map(({kind, item}) => [kind.category, toDefinition(kind, item)])),
  }
}

/** Fetches the objects that the broker may delete together with `live`. */
async function fetchDependents(client: HttpClient, kind: Kind, live: JsonObject): Promise<DefinitionItem[]> {
  if (kind === vhost) return fetchVhostContents(client, String(live.name))
  if (kind === user) return fetchUserPermissions(client, String(live.name))
  if (kind !== exchange) return []
  // Khepri deletes topic permissions with their exchange. If the user cannot read them, the plan has that risk.
  const topicGrants = (await topicPermission.list(client, [String(live.vhost)]).catch(ignoreStatus(401, 403))) ?? []
  return topicGrants.filter((item) => item.exchange === live.name).map((item) => ({kind: topicPermission, item}))
}

async function fetchUserPermissions(client: HttpClient, name: string): Promise<DefinitionItem[]> {
  const grants = (await ignoreNotFound(permissions.listForUser(client, name))) ?? []
  const topicGrants = (await ignoreNotFound(permissions.listTopicsForUser(client, name))) ?? []
  return [
    ...omitTemporary(grants).map((item) => ({kind: permission, item})),
    ...topicGrants.map((item) => ({kind: topicPermission, item})),
  ]
}

function pickIdentityFields(kind: Kind, item: JsonObject): JsonObject {
  const definition = toDefinition(kind, item)
  const fields = [...kind.identity, 'component', 'name'].filter((field) => field in definition)
  return Object.fromEntries(fields.map((field) => [field, definition[field] as Json]))
}

/**
 * Builds definitions that have `rabbitmq_version`, like a RabbitMQ export. `apply` therefore takes `${…}` in them
 * literally, and skips a binding whose queue or exchange is missing, instead of failing.
 */
export const toExport = (version: string, items: readonly DefinitionItem[]): JsonObject => ({
  rabbitmq_version: version,
  ...groupByCategory(items.map(({kind, item}) => [kind.category, toDefinition(kind, item)])),
})

/** Groups objects into the top-level lists of a definitions file. `listedKinds` get a list even if it is empty. */
export function groupByCategory<T>(
  items: readonly (readonly [Category, T])[],
  listedKinds: readonly Kind[] = [],
): Record<string, T[]> {
  const lists: Partial<Record<Category, T[]>> = {}
  for (const {category} of listedKinds) lists[category] = []
  for (const [category] of items) lists[category] = []
  for (const [category, item] of items) lists[category]?.push(item)
  return Object.fromEntries(categories.flatMap((category) => (lists[category] ? [[category, lists[category]]] : [])))
}
