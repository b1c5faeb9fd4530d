import * as bindings from '../../client/api/bindings/index.ts'
import * as exchanges from '../../client/api/exchanges/index.ts'
import * as permissions from '../../client/api/permissions/index.ts'
import {assertPermitted} from '../../client/api/permissions/prediction.ts'
import * as session from '../../client/api/session/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {toNeed} from '../../client/http/needs.ts'
import {ignoreError, ignoreStatus, onStatus, ToolError} from '../../lib/errors.ts'
import {awaitInOrder, mapConcurrently} from '../../lib/parallel.ts'
import {formatList} from '../../lib/text.ts'
import {compileBytePatterns} from '../../model/byte_pattern.ts'
import {
  createLastingChooser,
  type ExchangeTopology,
  lastingExchangeProperties,
  listLastingNames,
} from '../../model/lasting_exchanges.ts'
import type {ResourceRef} from '../state/counts.ts'

/** A queue and its lasting exchange. */
export interface Delivery {
  queue: string
  exchange: string
  exists?: boolean
}

/**
 * Chooses the name of a queue's lasting exchange: `GET /api/exchanges/{vhost}/{name}` and `…/bindings/source`.
 *
 * @throws ToolError (65) if every possible name is taken by a different exchange
 */
export async function chooseLastingExchange(
  client: HttpClient,
  {vhost, name: queue}: ResourceRef,
): Promise<{name: string; exists: boolean}> {
  const names = listLastingNames(queue)
  const listBindings = (name: string) => bindings.listBySource(client, vhost, name)
  // The exchange nearly always has the first name.
  const [found, firstBindings] = await awaitInOrder([
    mapConcurrently(names, (name) => exchanges.findInKnownVhost(client, vhost, name)),
    listBindings(names[0]),
  ])
  const existing = found.filter((exchange) => exchange !== undefined)
  const outgoing = await awaitInOrder(
    existing.map(({name}) => (name === names[0] ? firstBindings : listBindings(name))),
  )
  const name = createLastingChooser({exchanges: existing, bindings: outgoing.flat()})(queue)
  if (name === undefined) throw createTakenError(queue)
  return {name, exists: existing.some((exchange) => exchange.name === name)}
}

/** Chooses the lasting exchange of each queue from a loaded topology. @throws as `chooseLastingExchange` does */
export function planDeliveries(topology: ExchangeTopology, queues: readonly string[]): Delivery[] {
  const choose = createLastingChooser(topology)
  const existing = new Set(topology.exchanges.map(({name}) => name))
  return queues.map((queue) => {
    const exchange = choose(queue)
    if (exchange === undefined) throw createTakenError(queue)
    return {queue, exchange, exists: existing.has(exchange)}
  })
}

const createTakenError = (queue: string) =>
  new ToolError(
    `rmqctl needs the exchange '${listLastingNames(queue).at(-1)}' to deliver messages to '${queue}', but it has other properties or bindings: delete it.`,
    'dataError',
  )

/** Returns the binding of a queue to its lasting exchange. */
export const toLastingBinding = ({vhost, name}: ResourceRef, exchange: string): bindings.BindingIdentity => ({
  vhost,
  source: exchange,
  destination: name,
  destination_type: 'queue',
  routing_key: '',
  arguments: {},
})

/**
 * Declares and binds a queue's lasting exchange, and returns its name.
 *
 * @param precondition a step that is under way. The name is chosen meanwhile, and nothing is written unless it succeeds.
 * @throws ToolError (65) as `chooseLastingExchange` does, (77) if the user may not declare or bind it
 */
export async function declareLastingExchange(
  client: HttpClient,
  queue: ResourceRef,
  precondition?: Promise<unknown>,
): Promise<string> {
  const [, {name, exists}] = await awaitInOrder([precondition, chooseLastingExchange(client, queue)])
  const bind = async (isVerified: boolean) => {
    if (!exists) await exchanges.declare(client, queue.vhost, name, lastingExchangeProperties, {isVerified})
    await bindings.create(client, toLastingBinding(queue, name))
  }
  try {
    // The binding fails if the broker has not created the exchange, with 500 if a name is not ASCII.
    await bind(false).catch(onStatus(exists ? [] : [404, 500], () => bind(true)))
  } catch (error) {
    // The broker does not auto-delete an exchange that never had a binding.
    if (!exists) await exchanges.remove(client, queue.vhost, name, true).catch(ignoreError(ToolError))
    throw error
  }
  return name
}

/**
 * Tests the permissions for `declareLastingExchange`, and creates no exchange. Deleting one again would be unsafe, because
 * another move may have begun to use it.
 *
 * @throws ToolError as `declareLastingExchange` does
 */
export async function assertMayDeliver(client: HttpClient, queue: ResourceRef): Promise<void> {
  const {name, exists} = await chooseLastingExchange(client, queue)
  // The broker checks the permissions before it rejects the argument, or misses the exchange. If a name is not ASCII, those
  // two errors become a 500, but a refusal does not (seen on 4.2.5).
  const invalid = {...lastingExchangeProperties, arguments: {'alternate-exchange': false}}
  if (!exists) await exchanges.declare(client, queue.vhost, name, invalid).catch(ignoreStatus(400, 500))
  await bindings.create(client, toLastingBinding(queue, name)).catch(ignoreStatus(404, 500))
}

const formatNames = (names: readonly string[]) =>
  formatList(
    names.map((name) => `'${name}'`),
    5,
  )

/**
 * Returns a warning, without a full stop, for each user who may read a queue but not write to its lasting exchange, to
 * which clients such as Celery publish retries. Users without any write permission never publish, and are skipped.
 */
export function describeDeniedConsumers(
  grants: readonly Pick<permissions.Grant, 'vhost' | 'user' | 'read' | 'write'>[],
  deliveries: readonly Delivery[],
): string[] {
  const publishers = grants.filter(({read, write}) => read !== '' && write !== '' && write !== '^$')
  const matchRead = compileBytePatterns(publishers.map(({read}) => read))
  const matchWrite = compileBytePatterns(publishers.map(({write}) => write))
  const matches = deliveries.map(({queue, exchange}) => ({
    exchange,
    reads: matchRead(queue),
    writes: matchWrite(exchange),
  }))
  return publishers.flatMap(({vhost, user}, index) => {
    const denied = matches.filter(({reads, writes}) => reads(index) !== false && writes(index) !== true)
    if (denied.length === 0) return []
    const names = formatNames(denied.map(({exchange}) => exchange))
    return `user '${user}' may consume the messages, but not write to ${names} in vhost '${vhost}', so retries that it publishes there would be lost, as with Celery: extend its write pattern with set_permissions`
  })
}

/**
 * Returns the warnings of `describeDeniedConsumers`: `GET /api/vhosts/{vhost}/permissions`. Only administrators can
 * list permissions, so other users get a general warning, for new exchanges only.
 */
export async function listPermissionWarnings(
  client: HttpClient,
  vhost: string,
  deliveries: readonly Delivery[],
): Promise<string[]> {
  if (deliveries.length === 0) return []
  if (session.isAdministrator(await session.whoami(client)))
    return describeDeniedConsumers(await permissions.listInVhost(client, vhost), deliveries)
  const names = deliveries.flatMap(({exchange, exists}) => (exists ? [] : exchange))
  if (names.length === 0) return []
  return [
    `consumers that republish messages, as Celery does, need write permission on ${formatNames(names)}; only an administrator can check that`,
  ]
}

/**
 * Checks the caller's permissions for `declareLastingExchange`, and returns the warnings of `listPermissionWarnings`.
 *
 * @throws MissingPermission (77) as `assertPermitted` does
 */
export async function inspectDeliveries(
  client: HttpClient,
  vhost: string,
  deliveries: readonly Delivery[],
): Promise<string[]> {
  const needs = deliveries.flatMap(({queue, exchange, exists}) => [
    ...(exists ? [] : [toNeed('configure', exchange)]),
    toNeed('read', exchange),
    toNeed('write', queue),
  ])
  const [warnings] = await Promise.all([
    listPermissionWarnings(client, vhost, deliveries),
    needs.length > 0 && assertPermitted(client, {vhost, needs}),
  ])
  return warnings
}

/** Like `inspectDeliveries`, and prints the warnings. */
export async function checkDeliveries(
  client: HttpClient,
  vhost: string,
  deliveries: readonly Delivery[],
): Promise<void> {
  for (const warning of await inspectDeliveries(client, vhost, deliveries)) client.warn(`${warning}.`)
}

/** Calls `checkDeliveries` for one queue. */
export async function checkDelivery(client: HttpClient, queue: ResourceRef): Promise<void> {
  const {name: exchange, exists} = await chooseLastingExchange(client, queue)
  await checkDeliveries(client, queue.vhost, [{queue: queue.name, exchange, exists}])
}
