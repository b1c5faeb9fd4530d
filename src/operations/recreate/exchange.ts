import type {BindingIdentity} from '../../client/api/bindings/index.js'
import * as bulk from '../../client/api/definitions/bulk.js'
import * as exchanges from '../../client/api/exchanges/index.js'
import * as permissions from '../../client/api/permissions/index.js'
import {listWithUnknownBindings} from '../../client/api/queues/unavailable.js'
import {ignoreNotFound} from '../../client/broker_errors.js'
import type {HttpClient} from '../../client/http/client.js'
import {type JsonObject, toCanonicalJson} from '../../lib/json.js'
import {QueueUnavailable} from '../../model/queue_counts.js'
import type {Exchange} from '../../model/topology.js'
import {copyBindings, listBindingCopies} from './bindings.js'
import {type ReplacementItem, type ResourceDefinition, temporaryObjectName} from './item.js'
import {createRedeclaredError, replaceOrRollBack} from './rollback.js'

/**
 * Replaces an exchange and preserves its bindings and topic permissions, which a temporary exchange holds in the
 * meantime. Like `replaceQueues`, it can be called again after an interruption. Requires the administrator tag.
 *
 * @throws ToolError after a rollback, if the broker rejects the new exchange or one of its bindings
 * @throws IncompleteReplacementError (3) if the rollback fails too, for example because the broker is unreachable
 */
export async function replaceExchange(client: HttpClient, item: ReplacementItem): Promise<void> {
  const find = () => exchanges.find(client, item.vhost, item.name)
  await replaceOrRollBack(item, {
    rollBack: () => recreateAndRestore(client, item, item.from),
    isReplaced: async () => matchesExchange(await find(), item.to),
    async replace() {
      const exchange = await find()
      if (exchange && !matchesExchange(exchange, item.to)) {
        if (!matchesExchange(exchange, item.from)) throw createRedeclaredError(item)
        await saveAndDelete(client, item)
      }
      await recreateAndRestore(client, item, item.to)
    },
  })
}

/**
 * Ends an interrupted replacement, like `abortQueues`.
 *
 * @returns whether the exchange is the new one
 */
export async function abortExchange(client: HttpClient, item: ReplacementItem): Promise<boolean> {
  await recreateAndRestore(client, item, item.from)
  return matchesExchange(await exchanges.find(client, item.vhost, item.name), item.to)
}

/** Whether an exchange exists as defined. RabbitMQ 3.10 may report `auto_delete` as the string `undefined`. */
export function matchesExchange(exchange: Exchange | undefined, definition: ResourceDefinition): boolean {
  if (!exchange) return false
  const {type, durable, internal, auto_delete, arguments: args} = exchange
  const live = {type, durable, internal, auto_delete: auto_delete === true, arguments: {...args}}
  return toCanonicalJson(live) === toCanonicalJson(definition)
}

const toTemporaryExchange = (item: ReplacementItem) => ({...item, name: temporaryObjectName(item)})

async function saveAndDelete(client: HttpClient, item: ReplacementItem): Promise<void> {
  const tempExchange = toTemporaryExchange(item)
  // The temporary exchange has the new type, so that the broker rejects an invalid binding before anything is deleted.
  const declaration = {...(item.to as exchanges.ExchangeDeclaration), auto_delete: false}
  await exchanges.declare(client, item.vhost, tempExchange.name, declaration)
  await copyBindings(client, item, tempExchange.name)
  await copyTopicPermissions(client, item, tempExchange.name)
  // Bindings may have been added in the meantime.
  await copyBindings(client, item, tempExchange.name)
  await assertBindingsVisible(client, item.vhost)
  await deleteExchange(client, item)
}

/**
 * Deleting an exchange also deletes its hidden bindings, which were not copied.
 *
 * @throws QueueUnavailable
 */
async function assertBindingsVisible(client: HttpClient, vhost: string): Promise<void> {
  const [unavailableQueue] = await listWithUnknownBindings(client, vhost)
  if (unavailableQueue) throw new QueueUnavailable(unavailableQueue)
}

async function recreateAndRestore(client: HttpClient, item: ReplacementItem, definition: ResourceDefinition) {
  const tempExchange = toTemporaryExchange(item)
  const {vhost, name} = item
  if (!(await exchanges.find(client, vhost, tempExchange.name))) {
    if (!(await exchanges.find(client, vhost, name))) await importExchange(client, item, definition)
    return
  }
  // Without the topic permissions, users could publish with any routing key.
  const grants = (await listTopicGrants(client, tempExchange)).map((grant) => ({...grant, exchange: name}))
  // The exchange drops published messages until it has its bindings.
  const bindingCopies = (await listBindingCopies(client, tempExchange, name)).map(({new: copy}) => copy)
  await importExchange(client, item, definition, grants, bindingCopies)
  // Bindings may have been added to the temporary exchange in the meantime, and the broker may have skipped some.
  await copyBindings(client, tempExchange, name)
  await assertBindingsVisible(client, vhost)
  for (const {user} of grants) await permissions.clearTopics(client, vhost, user, tempExchange.name)
  await deleteExchange(client, tempExchange)
}

const importExchange = (
  client: HttpClient,
  {vhost, name}: ReplacementItem,
  definition: ResourceDefinition,
  grants: readonly permissions.TopicGrant[] = [],
  bindingCopies: readonly BindingIdentity[] = [],
): Promise<unknown> =>
  bulk.createAll(client, {
    exchanges: [{vhost, name, ...definition} as JsonObject],
    topic_permissions: grants,
    bindings: bindingCopies,
  })

const listTopicGrants = async (client: HttpClient, {vhost, name}: ReplacementItem): Promise<permissions.TopicGrant[]> =>
  (await permissions.listTopicsInVhost(client, vhost)).filter(({exchange}) => exchange === name)

async function copyTopicPermissions(client: HttpClient, item: ReplacementItem, to: string): Promise<void> {
  for (const {user, write, read} of await listTopicGrants(client, item))
    await permissions.setTopic(client, item.vhost, user, {exchange: to, write, read})
}

async function deleteExchange(client: HttpClient, {vhost, name}: ReplacementItem): Promise<void> {
  await ignoreNotFound(exchanges.remove(client, vhost, name))
}
