import * as overview from '../../../client/api/overview.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {Json, JsonObject} from '../../../lib/json.js'
import {binding, exchange, permission, topicPermission, user, vhost} from '../kinds/index.js'
import {type Category, categories, definitionOf, type Kind, keyOf} from '../kinds/kind.js'
import type {Change} from '../plan/plan.js'
import {contentsOf} from '../plan/usage.js'

/**
 * Definitions that bring back what changes are about to alter or delete, though not the messages. `apply` takes them with
 * `--replace --allow-data-loss`.
 */
export async function undoOf(client: HttpClient, changes: readonly Change[]): Promise<JsonObject> {
  const {rabbitmq_version} = await overview.get(client)
  const former = new Map<string, [Kind, JsonObject]>()
  const keep = (kind: Kind, item: JsonObject) => former.set(keyOf(kind, item), [kind, item])
  for (const {kind, action, live, bindings = []} of changes) {
    if (live) keep(kind, live)
    for (const each of bindings) keep(binding, each)
    if (action !== 'delete' || !live) continue
    if (kind === vhost) for (const [own, item] of await contentsOf(client, String(live.name))) keep(own, item)
    // From 4.3 on these go with their exchange.
    if (kind === exchange)
      for (const each of await topicPermission.list(client, [String(live.vhost)]))
        if (each.exchange === live.name) keep(topicPermission, each)
    if (kind === user) for (const [own, item] of await permissionsOf(client, String(live.name))) keep(own, item)
  }
  const created = changes.filter(({action}) => action === 'create')
  return {
    // As in an export of RabbitMQ, a binding may name a queue that has gone since.
    rabbitmq_version,
    rmqctl: {absent: grouped(created.map(({kind, item}) => [kind.category, identityOf(kind, item)]))},
    ...grouped([...former.values()].map(([kind, item]) => [kind.category, definitionOf(kind, item)])),
  }
}

async function permissionsOf(client: HttpClient, name: string): Promise<[Kind, JsonObject][]> {
  const vhosts = (await vhost.list(client, [])).map((each) => String(each.name))
  const all = await Promise.all(
    [permission, topicPermission].map(async (kind) =>
      (await kind.list(client, vhosts)).map((item): [Kind, JsonObject] => [kind, item]),
    ),
  )
  return all.flat().filter(([, item]) => item.user === name)
}

/** The members that say which object is meant; what is listed as a parameter needs its component too. */
function identityOf(kind: Kind, item: JsonObject): JsonObject {
  const whole = definitionOf(kind, item)
  const members = [...kind.identity, 'component', 'name'].filter((member) => member in whole)
  return Object.fromEntries(members.map((member) => [member, whole[member] as Json]))
}

/** Definitions like an export of RabbitMQ: no text is a reference, and a binding may name a queue that is not in them. */
export const asExport = (release: string, items: readonly {kind: Kind; item: JsonObject}[]): JsonObject => ({
  rabbitmq_version: release,
  ...grouped(items.map(({kind, item}) => [kind.category, definitionOf(kind, item)])),
})

/** Items as a definitions file lists them, by category. */
export function grouped(items: readonly (readonly [Category, JsonObject])[]): JsonObject {
  const lists: Partial<Record<Category, JsonObject[]>> = {}
  for (const [category] of items) lists[category] = []
  for (const [category, item] of items) lists[category]?.push(item)
  return Object.fromEntries(categories.flatMap((category) => (lists[category] ? [[category, lists[category]]] : [])))
}
