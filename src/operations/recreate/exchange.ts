import type {Identity} from '../../client/api/bindings.js'
import {ifThere} from '../../client/api/broker_errors.js'
import * as bulk from '../../client/api/bulk.js'
import * as exchanges from '../../client/api/exchanges.js'
import * as permissions from '../../client/api/permissions.js'
import {QueueUnavailable} from '../../client/api/queue_counts.js'
import {listWithHiddenBindings} from '../../client/api/unavailable_queues.js'
import type {HttpClient} from '../../client/http/client.js'
import {canonical, type JsonObject} from '../../lib/json.js'
import {bindingsFor, copyBindings} from './bindings.js'
import {type Definition, holderOf, type Item} from './item.js'
import {replaceOrUndo} from './rollback.js'

/**
 * Replaces an exchange, with its bindings and topic permissions. Another exchange, the holder, keeps them meanwhile. Like
 * `replaceQueue`, it can be called again at any time. The caller has to be an administrator.
 *
 * @throws ToolError if the broker refuses the new exchange, or one of its bindings: then everything is as before;
 * Unfinished if the broker is away
 */
export async function replaceExchange(client: HttpClient, item: Item): Promise<void> {
  const holder = {...item, name: holderOf(item)}
  const find = () => exchanges.find(client, item.vhost, item.name)
  await replaceOrUndo(item, {
    undo: () => bringBack(client, item, holder, item.from),
    async isReplaced() {
      const exchange = await find()
      return exchange !== undefined && isLike(exchange, item.to)
    },
    async replace() {
      const exchange = await find()
      if (exchange && !isLike(exchange, item.to)) await takeAway(client, item, holder)
      await bringBack(client, item, holder, item.to)
    },
  })
}

const isLike = ({type, durable, auto_delete, internal, arguments: own}: exchanges.Exchange, wanted: Definition) =>
  canonical({type, durable, auto_delete, internal, arguments: own}) === canonical(wanted)

async function takeAway(client: HttpClient, item: Item, holder: Item): Promise<void> {
  // It already has the new type, so that the broker refuses a binding before anything is deleted.
  await exchanges.declare(client, item.vhost, holder.name, {...(item.to as exchanges.Declaration), auto_delete: false})
  await copyBindings(client, item, holder.name)
  await copyPermissions(client, item, holder.name)
  // Somebody may have bound it since.
  await copyBindings(client, item, holder.name)
  await assertBindingsVisible(client, item.vhost)
  await remove(client, item)
}

/** Deleting an exchange also deletes its hidden bindings, which were not copied. @throws QueueUnavailable */
async function assertBindingsVisible(client: HttpClient, vhost: string): Promise<void> {
  const [hidden] = await listWithHiddenBindings(client, vhost)
  if (hidden) throw new QueueUnavailable(hidden)
}

async function bringBack(client: HttpClient, item: Item, holder: Item, definition: Definition): Promise<void> {
  const {vhost, name} = item
  if (!(await exchanges.find(client, vhost, holder.name))) {
    if (!(await exchanges.find(client, vhost, name))) await create(client, item, definition)
    return
  }
  // Without its topic permissions, users could publish with every routing key.
  const grants = (await grantsOf(client, holder)).map((grant) => ({...grant, exchange: name}))
  // Until it has its bindings, the exchange drops what is published.
  const copies = (await bindingsFor(client, holder, name)).map(({new: copy}) => copy)
  await create(client, item, definition, grants, copies)
  // Somebody may have bound the holder since, and the broker may have left out some.
  await copyBindings(client, holder, name)
  await assertBindingsVisible(client, vhost)
  for (const {user} of grants) await permissions.clearTopics(client, vhost, user, holder.name)
  await remove(client, holder)
}

const create = (
  client: HttpClient,
  {vhost, name}: Item,
  definition: Definition,
  grants: readonly permissions.TopicGrant[] = [],
  copies: readonly Identity[] = [],
): Promise<unknown> =>
  bulk.createTogether(client, {
    exchanges: [{vhost, name, ...definition} as JsonObject],
    topic_permissions: grants as unknown as JsonObject[],
    bindings: copies as unknown as JsonObject[],
  })

const grantsOf = async (client: HttpClient, {vhost, name}: Item): Promise<permissions.TopicGrant[]> =>
  (await permissions.listTopicsInVhost(client, vhost)).filter(({exchange}) => exchange === name)

async function copyPermissions(client: HttpClient, item: Item, to: string): Promise<void> {
  for (const {user, write, read} of await grantsOf(client, item))
    await permissions.setTopic(client, item.vhost, user, {exchange: to, write, read})
}

async function remove(client: HttpClient, {vhost, name}: Item): Promise<void> {
  await ifThere(exchanges.remove(client, vhost, name))
}
