import {fetchTopology} from '../../client/api/bindings/topology.ts'
import * as bulk from '../../client/api/definitions/bulk.ts'
import * as deletionMarks from '../../client/api/exchanges/deletion_marks.ts'
import * as exchanges from '../../client/api/exchanges/index.ts'
import {listNamedVhosts} from '../../client/api/lookup.ts'
import {findOwn} from '../../client/api/permissions/index.ts'
import {exists as queueExists} from '../../client/api/queues/index.ts'
import {describeGrant} from '../../client/api/session/index.ts'
import * as shovels from '../../client/api/shovels.ts'
import {ignoreNotFound} from '../../client/broker_errors.ts'
import type {PasswordCredentials} from '../../client/http/auth.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {NothingChanged, ToolError} from '../../lib/errors.ts'
import type {JsonObject} from '../../lib/json.ts'
import {awaitAll} from '../../lib/parallel.ts'
import {poll} from '../../lib/poll.ts'
import {type ExchangeTopology, lastingExchangeProperties} from '../../model/lasting_exchanges.ts'
import {keyOf} from '../../model/topology.ts'
import {planDeliveries, toLastingBinding} from '../messages/lasting_exchange.ts'
import {removeShovel} from '../messages/move/shovel.ts'
import {preflight} from '../preflight.ts'
import type {ResourceRef} from '../state/counts.ts'
import {leaderlessProblem, selectLeaderless} from '../state/leaderless_queues.ts'
import {markerName} from '../temporary.ts'
import {disableDefaultDeliveryLimit, restoreDefaultDeliveryLimit} from './delivery_limit.ts'
import {explainShovelFailure} from './limitations.ts'
import {removeShovelUsers} from './shovel_users.ts'
import type {ClusterClients, ClusterSide} from './sides.ts'
import {listMigrationExchanges, type MigrationLink, type StoredLinks, toLinkName} from './stored_links.ts'

/** How shovels connect to the old cluster. Verify values from an existing shovel: another user may have altered it. */
interface ShovelAccess {
  credentials: PasswordCredentials
  /** The AMQP address of the old cluster, such as `amqps://mq1:5671`. */
  address: URL
  /** Whether `address` comes from --from-amqp. Only then is a shovel restarted for a different address alone. */
  isAddressExplicit: boolean
}

/**
 * Creates a link for each given queue, which must exist on both clusters. A new link moves messages to the old cluster,
 * where the consumers still are. Each of the existing `links` keeps its direction, gets the credentials in `access`,
 * and has a missing exchange or binding recreated.
 */
export async function createLinks(
  clusters: ClusterClients,
  vhost: string,
  queues: readonly ResourceRef[],
  links: readonly MigrationLink[],
  access: ShovelAccess,
): Promise<void> {
  const exchangeOf = {
    old: chooseLastingNames(await fetchTopology(clusters.old, vhost), [...queues, ...links]),
    new: chooseLastingNames(await fetchTopology(clusters.new, vhost), [...queues, ...links]),
  }
  await awaitAll((['old', 'new'] as const).map((side) => prepareVhost(clusters[side], vhost, queues, exchangeOf[side])))
  const isStarted = await fetchStartedPredicate(clusters.new, vhost)
  const linkedNames = new Set(links.map(({name}) => name))
  const newQueues = queues.filter(({name}) => !linkedNames.has(name))
  const changedShovels = newQueues.map((queue) =>
    toShovel(queue, 'old', exchangeOf.old(queue), toOldUri(queue, access)),
  )
  for (const link of links) {
    const uri = toOldUri(link, access)
    const hasCredentials = link.oldUri.username === uri.username && link.oldUri.password === uri.password
    // The default address depends on the serving node, and a restart can duplicate messages.
    const isCurrent = access.isAddressExplicit ? link.oldUri.href === uri.href : hasCredentials
    const exchange = exchangeOf[link.active](link)
    if (!isCurrent || !isStarted(link) || link.value['dest-exchange'] !== exchange)
      changedShovels.push(toShovel(link, link.active, exchange, isCurrent ? link.oldUri : uri, isGradual(link)))
  }
  if (changedShovels.length > 0) await shovels.importAll(clusters.new, changedShovels)
}

type ExchangeLookup = (queue: ResourceRef) => string

/** @throws ToolError (65) if every possible name for a lasting exchange is taken */
function chooseLastingNames(topology: ExchangeTopology, queues: readonly ResourceRef[]): ExchangeLookup {
  const names = queues.map(({name}) => name)
  const deliveries = planDeliveries(topology, names)
  const exchangesByQueue = new Map(deliveries.map(({queue, exchange}) => [queue, exchange]))
  return ({name}) => exchangesByQueue.get(name) as string
}

async function prepareVhost(
  client: HttpClient,
  vhost: string,
  queues: readonly ResourceRef[],
  exchangeOf: ExchangeLookup,
) {
  const names = [markerName, ...queues.map(exchangeOf)]
  const bindings = queues.map((queue) => toLastingBinding(queue, exchangeOf(queue)))
  await disableDefaultDeliveryLimit(client, [vhost])
  await bulk.createAll(client, {
    exchanges: names.map((name) => ({vhost, name, ...lastingExchangeProperties})),
    bindings,
  })
  // A shovel would lose the messages that it publishes to an exchange without bindings.
  await bulk.assertCreated(client, 'bindings', bindings)
}

function toOldUri({vhost}: ResourceRef, {address, credentials: {username, password}}: ShovelAccess): URL {
  const userInfo = `${encodeURIComponent(username)}:${encodeURIComponent(password)}`
  return new URL(`${address.protocol}//${userInfo}@${address.host}/${encodeURIComponent(vhost)}${address.search}`)
}

/** Whether a queue was switched with --gradual, so that its shovel consumes at a low priority. */
export const isGradual = ({value}: MigrationLink): boolean => value['src-consumer-args'] !== undefined

/** Copies no setting of an existing shovel, which another user could have altered. */
function toShovel(
  queue: ResourceRef & {value?: JsonObject},
  active: ClusterSide,
  exchange: string,
  oldUri: URL,
  hasLowPriority = false,
) {
  const {vhost, name} = queue
  const newUri = shovels.toLocalUri(vhost)
  const value: JsonObject = {
    'src-protocol': 'amqp091',
    'src-uri': active === 'new' ? oldUri.href : newUri,
    'src-queue': name,
    'src-delete-after': 'never',
    'src-prefetch-count': 100,
    ...(hasLowPriority && {'src-consumer-args': {'x-priority': -5}}),
    'dest-protocol': 'amqp091',
    'dest-uri': active === 'new' ? newUri : oldUri.href,
    'dest-exchange': exchange,
    'ack-mode': 'on-confirm',
    // Toggled, because the broker restarts a shovel only if its value changes.
    'reconnect-delay': queue.value?.['reconnect-delay'] === 2 ? 3 : 2,
  }
  return {vhost, component: 'shovel', name: toLinkName(name), value}
}

/**
 * Returns a test of whether a shovel has started in its configured direction. If `migrate` is killed, the broker may
 * store a parameter without applying it, so that no shovel runs, or the previous one runs in the opposite direction.
 */
export async function fetchStartedPredicate(
  client: HttpClient,
  vhost: string,
): Promise<(link: MigrationLink) => boolean> {
  const {findStatus, hiddenVhosts} = await fetchShovelStatuses(client, [vhost])
  if (hiddenVhosts.includes(vhost)) {
    await reportHidden(client, vhost)
    // A needless restart can duplicate messages.
    return () => true
  }
  return (link) => {
    const status = findStatus(link)
    if (status?.dest_uri === undefined) return status !== undefined
    const isDestinationLocal = new URL(status.dest_uri).host === ''
    return isDestinationLocal === (link.active === 'new')
  }
}

/** Why the API hides the state of a shovel, as a clause. */
export const hiddenShovelReason =
  'the user has no permissions in that virtual host on the new cluster, and rmqctl could not use a temporary user'

/** A dry run says that it cannot check the shovels of a virtual host. @throws NothingChanged (77) in any other run */
async function reportHidden(client: HttpClient, vhost: string): Promise<void> {
  const problem = `the shovels in vhost '${vhost}' cannot be checked: ${hiddenShovelReason}.`
  if ((await client.holdAccess(vhost, {rights: 'none'})) === 'dryRun') return client.warn(problem)
  throw new NothingChanged(problem, 'noPermission', {notes: [await describeGrant(client, vhost)]})
}

async function fetchShovelStatuses(client: HttpClient, vhosts: readonly string[]) {
  const {statuses: listed, hiddenVhosts: hidden} = await shovels.list(
    client,
    new Set(vhosts).size === 1 ? vhosts[0] : undefined,
  )
  const statuses = new Map(listed.map((status) => [keyOf({vhost: '', ...status}), status]))
  return {
    findStatus: ({vhost, shovel}: MigrationLink) => statuses.get(keyOf({vhost, name: shovel})),
    // A user of another backend may well have permissions, so a shovel without a status has probably not started.
    hiddenVhosts: hidden.length > 0 && (await findOwn(client, [])) ? hidden : [],
  }
}

/**
 * Points the shovels at the cluster `active`. The broker replaces each in one step, so every queue keeps a shovel even
 * if rmqctl is killed. Messages in flight may be duplicated.
 *
 * @throws ToolError (2) if a queue is not bound to its lasting exchange on that cluster
 */
export async function switchLinks(
  clusters: ClusterClients,
  vhost: string,
  links: readonly MigrationLink[],
  active: ClusterSide,
  isGradual: boolean,
): Promise<void> {
  const topology = await fetchTopology(clusters[active], vhost)
  const exchangeOf = chooseLastingNames(topology, links)
  // Before 3.13, the broker hides the bindings of a queue that is down.
  const boundExchanges = new Set(topology.bindings.map(({source}) => source))
  const isUnbound = (link: MigrationLink) =>
    !boundExchanges.has(exchangeOf(link)) && !topology.queuesWithUnknownBindings?.includes(link.name)
  for (const unbound of links.filter(isUnbound))
    if (await queueExists(clusters[active], vhost, unbound.name))
      throw new ToolError(
        `nothing was switched: on the ${active} cluster, '${unbound.name}' is not bound to '${exchangeOf(unbound)}'. Run migrate start again.`,
        'differs',
      )
  const switchedShovels = links.map((link) => toShovel(link, active, exchangeOf(link), link.oldUri, isGradual))
  await shovels.importAll(clusters.new, switchedShovels)
}

/** A migrating queue whose shovel is not running. */
export interface LinkFailure {
  link: MigrationLink
  /** Why the shovel is not running, as a clause, or else its state. */
  reason: string
}

/** Waits up to 10 seconds for the shovels to start, and returns those that have not. */
export async function waitForLinks(clusters: ClusterClients, links: readonly MigrationLink[]): Promise<LinkFailure[]> {
  if (links.length === 0) return []
  const options = {intervalMs: 500, timeoutMs: startTimeoutMs}
  const isHidden = ({reason}: LinkFailure) => reason === hiddenShovelReason
  const all = await clusters.new.waitFor('the shovels to start', () =>
    poll(() => listFailures(clusters, links, startedStates), {...options, until: (found) => found.every(isHidden)}),
  )
  for (const vhost of new Set(all.filter(isHidden).map(({link}) => link.vhost))) await reportHidden(clusters.new, vhost)
  const failures = all.filter((failure) => !isHidden(failure))
  // A shovel that consumes from a queue without a leader stays in the state `starting`.
  const starting = failures.filter(({reason}) => reason === 'starting').map(({link}) => link)
  const leaderless = new Set(await selectLeaderless(clusters.new, starting))
  const reason = `the queue on the new cluster ${leaderlessProblem}`
  return failures.map((failure) => (leaderless.has(failure.link) ? {...failure, reason} : failure))
}

/**
 * Finds the migrating queues whose shovels fail or are blocked. It polls for a second, because a shovel that keeps failing on
 * one message is reported as running for a moment after each reconnect.
 */
export async function findFailingLinks(
  clusters: ClusterClients,
  links: readonly MigrationLink[],
): Promise<LinkFailure[]> {
  if (links.length === 0) return []
  return poll(() => listFailures(clusters, links, forwardingStates), {
    until: ({length}) => length > 0,
    intervalMs: 250,
    timeoutMs: 1000,
  })
}

const forwardingStates = ['running', 'flow']
/** A shovel that a resource alarm has blocked continues by itself afterwards. */
const startedStates = [...forwardingStates, 'blocked']

async function listFailures(
  clusters: ClusterClients,
  links: readonly MigrationLink[],
  expectedStates: readonly string[],
): Promise<LinkFailure[]> {
  const {findStatus, hiddenVhosts} = await fetchShovelStatuses(
    clusters.new,
    links.map(({vhost}) => vhost),
  )
  const failures: LinkFailure[] = []
  for (const link of links) {
    const {state = 'not started', reason = ''} = findStatus(link) ?? {}
    if (expectedStates.includes(state)) continue
    if (hiddenVhosts.includes(link.vhost)) failures.push({link, reason: hiddenShovelReason})
    else if (state === 'blocked')
      failures.push({link, reason: `a resource alarm on the ${link.active} cluster blocks the shovel`})
    else failures.push({link, reason: await explainShovelFailure(clusters[link.active], reason || state)})
  }
  return failures
}

const startTimeoutMs = 10_000

/**
 * Deletes the shovels, users, marker exchanges and policies of a migration, in one virtual host or in all, including
 * those left by an interrupted command. Queues and lasting exchanges stay.
 *
 * @throws NothingChanged (77) if the user may not delete the exchanges
 */
export async function removeLinks(
  clusters: ClusterClients,
  {links, ignored}: StoredLinks,
  vhost?: string,
): Promise<void> {
  // Virtual hosts that have ignored shovels, and that the old cluster lacks, may be migrating from another cluster.
  const otherVhosts = new Set(ignored.map((shovel) => shovel.vhost))
  for (const {name} of await listNamedVhosts(clusters.old, [...otherVhosts])) otherVhosts.delete(name)
  const isSelected = (resource: {vhost: string}) =>
    (vhost ?? resource.vhost) === resource.vhost && !otherVhosts.has(resource.vhost)
  const isMarker = (resource: ResourceRef) => resource.name === markerName && isSelected(resource)
  const listExchanges = async (client: HttpClient) => (await listMigrationExchanges(client, vhost)).filter(isSelected)
  for (const side of ['old', 'new'] as const) {
    const permissions = (await listExchanges(clusters[side])).map((each) => ({...each, access: 'configure'}) as const)
    await preflight(
      clusters[side],
      {purpose: 'delete the exchanges of the migration', permissions},
      `the ${side} cluster`,
    )
  }

  for (const link of links) await removeShovel(clusters.new, {vhost: link.vhost, name: link.shovel})
  await removeShovelUsers(clusters.old, vhost)
  for (const client of [clusters.old, clusters.new]) {
    await restoreDefaultDeliveryLimit(client, vhost, isSelected)
    for (const resource of await listExchanges(client))
      await ignoreNotFound(exchanges.remove(client, resource.vhost, resource.name))
    await deletionMarks.clear(client, isMarker)
  }
}
