import type {BindingIdentity} from '../../client/api/bindings/index.ts'
import * as bulk from '../../client/api/definitions/bulk.ts'
import * as exchanges from '../../client/api/exchanges/index.ts'
import {findSetting} from '../../client/api/nodes/environment.ts'
import * as permissions from '../../client/api/permissions/index.ts'
import {listWithUnknownBindings} from '../../client/api/queues/unavailable.ts'
import {ignoreNotFound} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {runCheck} from '../../client/http/revalidation.ts'
import {isTransient, ToolError} from '../../lib/errors.ts'
import {toCanonicalJson} from '../../lib/json.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import {QueueUnavailable} from '../../model/queue_counts.ts'
import type {Exchange} from '../../model/topology.ts'
import type {ResourceRef} from '../state/counts.ts'
import {listAmqp10Publishers, readCounter} from '../state/publishers.ts'
import {temporaryObjectName} from '../temporary.ts'
import {copyBindings, copyMissingBindings, listBindingCopies} from './bindings.ts'
import {createIncompleteError, createRedeclaredError, LeaseLostError} from './errors.ts'
import type {AbortOutcome, ReplacementItem, ResourceDefinition} from './item.ts'

interface ExchangeOptions {
  /** May throw to keep the old exchange. It runs before the deletion, and again if a retry delays that. */
  check?: ((item: ReplacementItem) => Promise<void>) | undefined
  isResumed?: boolean
  /** Stores the journal, which contains the item. */
  saveJournal: () => Promise<void>
}

/**
 * Replaces an exchange and preserves its bindings and topic permissions. It can be called again after an interruption,
 * and requires the administrator tag.
 *
 * @throws ToolError after a rollback, if the broker rejects the new exchange or one of its bindings, or (2) if the
 *   exchange may have publishers and `item.allowsLoss` is not set
 * @throws IncompleteReplacementError (3) if the rollback fails too
 */
export async function replaceExchange(
  client: HttpClient,
  item: ReplacementItem,
  options: ExchangeOptions,
): Promise<void> {
  try {
    const exchange = await exchanges.find(client, item.vhost, item.name)
    if (exchange && !matchesExchange(exchange, item.to)) {
      if (!matchesExchange(exchange, item.from)) throw createRedeclaredError(item)
      await saveAndDelete(client, item, options)
    }
    await redeclareWithBindings(client, item, item.to)
  } catch (error) {
    if (!(error instanceof ToolError) || error instanceof LeaseLostError) throw error
    // The replacement counts as done if the new exchange exists after the rollback.
    const outcome = await abortExchange(client, item).catch(() => {
      throw createIncompleteError(item, error)
    })
    if (outcome !== 'replaced') throw error
  }
}

/** Ends an interrupted replacement: declares the old exchange if none exists, and restores its bindings. */
export async function abortExchange(client: HttpClient, item: ReplacementItem): Promise<AbortOutcome> {
  await redeclareWithBindings(client, item, item.from)
  const exchange = await exchanges.find(client, item.vhost, item.name)
  if (matchesExchange(exchange, item.to)) return 'replaced'
  return matchesExchange(exchange, item.from) ? 'rolled back' : 'changed'
}

/** Whether an exchange exists as defined. */
export function matchesExchange(exchange: Exchange | undefined, definition: ResourceDefinition): boolean {
  if (!exchange) return false
  const {type, durable, internal, auto_delete, arguments: args} = exchange
  const live = {type, durable, internal, auto_delete, arguments: {...args}}
  return toCanonicalJson(live) === toCanonicalJson(definition)
}

/** Describes the risk from an exchange's publishers; `undefined` if it has had none for ten minutes. */
export async function describePublishers(
  client: HttpClient,
  exchange: ResourceRef,
  isResumed = false,
): Promise<string | undefined> {
  const {hasRisen, blindSpot} = await readCounter(client, exchange, isResumed)
  const loss = 'may lose the messages published during the replacement: stop any publishers, then accept this risk'
  if (hasRisen) return `has had publishers in the last ten minutes, and ${loss}`
  if (blindSpot) return `has no reliable publish statistics (${blindSpot}), and ${loss}`
  // From 3.12, an exchange does not count MQTT publishes (seen on 4.2.5).
  if ((await findSetting(client, 'exchange', 'rabbitmq_mqtt')) === exchange.name)
    return `may have MQTT publishers, and ${loss}`
  return (await listAmqp10Publishers(client, exchange)).length > 0
    ? `may have AMQP 1.0 publishers, and ${loss}`
    : undefined
}

const toTemporaryExchange = (item: ReplacementItem) => ({...item, name: temporaryObjectName(item)})

async function saveAndDelete(
  client: HttpClient,
  item: ReplacementItem,
  {check, isResumed, saveJournal}: ExchangeOptions,
): Promise<void> {
  const tempExchange = toTemporaryExchange(item)
  // The temporary exchange has the new type, so that the broker rejects an invalid binding before anything is deleted.
  const declaration = {...(item.to as exchanges.ExchangeDeclaration), auto_delete: false}
  await exchanges.declare(client, item.vhost, tempExchange.name, declaration)
  await copyBindings(client, item, tempExchange.name)
  const guard = await runCheck(client, async () => {
    // A copy on the temporary exchange would disconnect their users from 4.3.9 on.
    const grants = [...(item.topicPermissions ?? []), ...(await listTopicGrants(client, item))]
    if (grants.length > 0) {
      item.topicPermissions = keepLastByUser(grants).map(({user, write, read}) => ({user, write, read}))
      await saveJournal()
    }
    // Bindings may have been added in the meantime.
    await copyMissingBindings(client, item, tempExchange.name)
    await assertBindingsVisible(client, item.vhost)
    await check?.(item)
    const risk = item.allowsLoss ? undefined : await describePublishers(client, item, isResumed)
    if (risk) throw new ToolError(`the exchange '${item.name}' ${risk} with --allow-data-loss.`, 'differs')
  })
  await ignoreNotFound(exchanges.remove(client.withGuard(guard), item.vhost, item.name))
}

/** The API may omit the bindings of an unavailable queue. They cannot be copied, and so would be lost. */
async function assertBindingsVisible(client: HttpClient, vhost: string): Promise<void> {
  const [unavailableQueue] = await listWithUnknownBindings(client, vhost)
  if (unavailableQueue) throw new QueueUnavailable(unavailableQueue)
}

async function redeclareWithBindings(client: HttpClient, item: ReplacementItem, definition: ResourceDefinition) {
  const tempExchange = toTemporaryExchange(item)
  const {vhost, name} = item
  const exchange = {vhost, name, ...definition}
  if (!(await exchanges.find(client, vhost, tempExchange.name))) {
    if (!(await exchanges.find(client, vhost, name))) await bulk.create(client, 'exchanges', [exchange])
    return
  }
  // Without the topic permissions, users could publish with any routing key.
  // rmqctl 2.0.0 and earlier kept them on the temporary exchange.
  const copies = await listTopicGrants(client, tempExchange)
  const saved = keepLastByUser([...copies, ...(await listJournaledGrants(client, item))])
  const grants = saved.map((grant) => ({...grant, vhost, exchange: name}))
  const listCopies = async () => (await listBindingCopies(client, tempExchange, name)).map(({new: copy}) => copy)
  const restore = async (bindings: BindingIdentity[]): Promise<void> => {
    try {
      // The exchange drops published messages until it has its bindings.
      await bulk.createAll(client, {exchanges: [exchange], topic_permissions: grants, bindings})
      // Bindings may have been added to the temporary exchange in the meantime, and the broker may have skipped some.
      await copyBindings(client, tempExchange, name)
    } catch (error) {
      // From 4.3.9 on, the topic permissions disconnect their users, whose auto-delete queues then vanish.
      const remaining = error instanceof ToolError && !isTransient(error) ? await listCopies() : bindings
      if (remaining.length >= bindings.length) throw error
      await restore(remaining)
    }
  }
  await restore(await listCopies())
  await assertBindingsVisible(client, vhost)
  for (const {user} of copies) await permissions.clearTopics(client, vhost, user, tempExchange.name)
  await ignoreNotFound(exchanges.remove(client, vhost, tempExchange.name))
}

const keepLastByUser = <T extends {user: string}>(grants: readonly T[]): T[] => [
  ...new Map(grants.map((grant) => [grant.user, grant])).values(),
]

/** Omits the users who have been deleted since, for whom an import would fail. */
async function listJournaledGrants(client: HttpClient, {topicPermissions = []}: ReplacementItem) {
  const found = await mapConcurrently(topicPermissions, ({user}) =>
    ignoreNotFound(permissions.listTopicsForUser(client, user)),
  )
  return topicPermissions.filter((_, index) => found[index])
}

const listTopicGrants = async (client: HttpClient, {vhost, name}: ReplacementItem): Promise<permissions.TopicGrant[]> =>
  (await permissions.listTopicsInVhost(client, vhost)).filter(({exchange}) => exchange === name)
