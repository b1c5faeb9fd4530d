import {createHash, randomBytes} from 'node:crypto'
import {ignoreNotFound} from '../../client/api/broker_errors.js'
import * as bulk from '../../client/api/bulk.js'
import * as deletionMarks from '../../client/api/deletion_marks.js'
import * as exchanges from '../../client/api/exchanges.js'
import * as parameters from '../../client/api/parameters.js'
import * as permissions from '../../client/api/permissions.js'
import * as shovels from '../../client/api/shovels.js'
import {keyOf} from '../../client/api/snapshot.js'
import * as users from '../../client/api/users.js'
import type {HttpClient} from '../../client/http/client.js'
import {isObject, type JsonObject, toCanonicalJson} from '../../lib/json.js'
import {awaitAll} from '../../lib/parallel.js'
import {poll} from '../../lib/poll.js'
import type {ResourceRef} from '../messages/move/counts.js'
import {removeShovel} from '../messages/move/shovel.js'
import {migrationPrefix} from '../messages/move/temporary.js'
import type {AmqpUriBuilder, PasswordCredentials} from './clusters.js'
import {disableDefaultDeliveryLimit, restoreDefaultDeliveryLimit} from './delivery_limit.js'
import {explainShovelFailure} from './limitations.js'
import type {ClusterClients, ClusterSide} from './sides.js'

/**
 * A queue that exists on both clusters, with the shovel on the new cluster that moves its messages to its active cluster.
 */
export interface MigrationLink extends ResourceRef {
  active: ClusterSide
  shovel: string
  value: JsonObject
}

const oldClusterUriKey = ({active}: MigrationLink) => (active === 'new' ? 'src-uri' : 'dest-uri')

/** Returns the URI, including credentials, with which the shovel of a link connects to the old cluster. */
const getOldClusterUri = (link: MigrationLink): string => String(link.value[oldClusterUriKey(link)])

/** The maximum length of a shovel or exchange name. */
const maxNameBytes = 255

/**
 * Derives the name of a queue's shovel and of the exchange in front of the queue. Uses a hash of the queue name if the
 * result would be too long.
 */
function toLinkName(queue: string): string {
  const name = `${migrationPrefix}${queue}`
  if (Buffer.byteLength(name) <= maxNameBytes) return name
  return `${migrationPrefix}${createHash('sha256').update(queue).digest('hex')}`
}

/**
 * Lists the links in all virtual hosts, from the shovel parameters of the new cluster. Their values contain the address
 * of the old cluster.
 */
export async function listLinks(client: HttpClient): Promise<MigrationLink[]> {
  return (await parameters.list(client)).flatMap(({vhost, component, name: shovel, value}) => {
    if (component !== 'shovel' || !shovel.startsWith(migrationPrefix) || !isObject(value)) return []
    const active = value['dest-uri'] === shovels.toLocalUri(vhost) ? 'new' : 'old'
    return [{vhost, name: String(value['src-queue']), active, shovel, value}]
  })
}

/**
 * Links queues that exist on both clusters. A new link is active on the old cluster. An existing link keeps its direction,
 * gets the current address and credentials of the old cluster, and has any missing parts recreated.
 */
export async function createLinks(
  clusters: ClusterClients,
  queues: readonly ResourceRef[],
  buildUri: AmqpUriBuilder,
): Promise<void> {
  // These exchanges are auto-deleted with their queue. The shovel then fails, and no message is lost.
  const exchanges = queues.map(({vhost, name}) => ({
    ...{vhost, name: toLinkName(name), type: 'fanout'},
    ...{durable: true, auto_delete: true, internal: false, arguments: {}},
  }))
  const bindings = queues.map(({vhost, name}) => ({
    ...{vhost, source: toLinkName(name), destination: name, destination_type: 'queue'},
    ...{routing_key: '', arguments: {}},
  }))
  await awaitAll(
    [clusters.old, clusters.new].map(async (client) => {
      await disableDefaultDeliveryLimit(client, new Set(queues.map(({vhost}) => vhost)))
      await bulk.createAll(client, {exchanges, bindings})
      // A shovel would lose the messages that it publishes to an exchange without bindings.
      await bulk.assertCreated(client, 'bindings', bindings)
    }),
  )
  const existingLinks = new Map((await listLinks(clusters.new)).map((link) => [keyOf(link), link]))
  const isStarted = await fetchStartedPredicate(clusters.new)
  const changedShovels = queues.flatMap(({vhost, name}) => {
    const link = existingLinks.get(keyOf({vhost, name}))
    const value = link
      ? {...link.value, [oldClusterUriKey(link)]: buildUri(vhost, getOldClusterUri(link))}
      : {
          'src-protocol': 'amqp091',
          'src-uri': shovels.toLocalUri(vhost),
          'src-queue': name,
          'src-delete-after': 'never',
          'src-prefetch-count': 100,
          'dest-protocol': 'amqp091',
          'dest-uri': buildUri(vhost),
          'dest-exchange': toLinkName(name),
          'ack-mode': 'on-confirm',
          'reconnect-delay': 2,
        }
    const shovel = {vhost, component: 'shovel', name: toLinkName(name)}
    if (!link || toCanonicalJson(link.value) !== toCanonicalJson(value)) return [{...shovel, value}]
    return isStarted(link) ? [] : [{...shovel, value: withForcedRestart(value)}]
  })
  if (changedShovels.length > 0) await bulk.create(clusters.new, 'parameters', changedShovels)
}

/**
 * Returns a predicate that tests whether the broker has started the shovel of a link in the configured direction. If a
 * run was killed during its request, the broker may have only stored the parameter, so that no shovel runs or the
 * opposite one still does.
 */
export async function fetchStartedPredicate(client: HttpClient): Promise<(link: MigrationLink) => boolean> {
  const findStatus = await fetchShovelStatuses(client)
  return (link) => {
    const status = findStatus(link)
    if (status?.dest_uri === undefined) return status !== undefined
    const isDestinationLocal = new URL(status.dest_uri).host === ''
    return isDestinationLocal === (link.active === 'new')
  }
}

async function fetchShovelStatuses(client: HttpClient): Promise<(link: MigrationLink) => shovels.Shovel | undefined> {
  const statuses = new Map((await shovels.list(client)).map((status) => [keyOf({vhost: '', ...status}), status]))
  return ({vhost, shovel}) => statuses.get(keyOf({vhost, name: shovel}))
}

/** Toggles `reconnect-delay`, because the broker restarts a shovel only if its value changes. */
const withForcedRestart = (value: JsonObject): JsonObject => ({
  ...value,
  'reconnect-delay': value['reconnect-delay'] === 2 ? 3 : 2,
})

/**
 * Changes the active cluster of linked queues. The broker replaces each shovel in one step, so a killed run leaves no
 * queue without one. Messages in flight may be duplicated.
 *
 * @param isGradual whether the shovels consume at a low priority, taking only what the consumers on the old cluster
 *   leave
 */
export async function switchLinks(
  client: HttpClient,
  links: readonly MigrationLink[],
  active: ClusterSide,
  isGradual: boolean,
): Promise<void> {
  const switchedShovels = links.map(({vhost, shovel: name, value, active: previous}) => {
    const {'src-uri': sourceUri, 'dest-uri': destinationUri, 'src-consumer-args': _, ...otherSettings} = value
    const uris =
      previous === active
        ? {'src-uri': sourceUri, 'dest-uri': destinationUri}
        : {'src-uri': destinationUri, 'dest-uri': sourceUri}
    const consumerSettings = isGradual ? {'src-consumer-args': {'x-priority': -5}} : {}
    const settings = {...otherSettings, ...consumerSettings, ...uris} as JsonObject
    return {vhost, component: 'shovel', name, value: withForcedRestart(settings)}
  })
  await bulk.create(client, 'parameters', switchedShovels)
}

/** A link whose shovel is not running. */
export interface LinkFailure {
  link: MigrationLink
  /** The reason or the state that the broker reports, as a clause. */
  reason: string
}

/**
 * Waits up to 10 seconds for the shovels of the links to run.
 *
 * @returns the links whose shovels are not running
 */
export async function waitForLinks(clusters: ClusterClients, links: readonly MigrationLink[]): Promise<LinkFailure[]> {
  const options = {intervalMs: 500, timeoutMs: startTimeoutMs}
  return clusters.new.waitFor('the shovels to start', () =>
    poll(() => listFailures(clusters, links), {...options, until: ({length}) => length === 0}),
  )
}

/**
 * Finds the links whose shovels fail. A shovel that fails at a message is running for a moment after each reconnect, so
 * they are observed for a second.
 */
export async function findFailingLinks(
  clusters: ClusterClients,
  links: readonly MigrationLink[],
): Promise<LinkFailure[]> {
  if (links.length === 0) return []
  return poll(() => listFailures(clusters, links), {until: ({length}) => length > 0, intervalMs: 250, timeoutMs: 1000})
}

async function listFailures(clusters: ClusterClients, links: readonly MigrationLink[]): Promise<LinkFailure[]> {
  const findStatus = await fetchShovelStatuses(clusters.new)
  const failures: LinkFailure[] = []
  for (const link of links) {
    const {state = 'not started', reason = ''} = findStatus(link) ?? {}
    if (['running', 'blocked', 'flow'].includes(state)) continue
    failures.push({link, reason: await explainShovelFailure(clusters[link.active], reason || state)})
  }
  return failures
}

const startTimeoutMs = 10_000

/**
 * Deletes the shovels of a migration, then its exchanges and policies on both clusters, including those left by an
 * interrupted run. Queues are not deleted.
 *
 * @param vhost `undefined` for all virtual hosts
 */
export async function removeLinks(clusters: ClusterClients, vhost?: string): Promise<void> {
  const isSelected = (resource: {vhost: string}) => vhost === undefined || resource.vhost === vhost
  const isMigrationObject = (resource: ResourceRef) => resource.name.startsWith(migrationPrefix) && isSelected(resource)
  for (const link of (await listLinks(clusters.new)).filter(isSelected))
    await removeShovel(clusters.new, {vhost: link.vhost, name: link.shovel})
  for (const client of [clusters.old, clusters.new]) {
    await restoreDefaultDeliveryLimit(client, isSelected)
    for (const resource of (await exchanges.listAll(client)).filter(isMigrationObject))
      await ignoreNotFound(exchanges.remove(client, resource.vhost, resource.name))
    await deletionMarks.clear(client, isMigrationObject)
  }
}

/**
 * Creates a dedicated shovel user on the old cluster, so that the shovel definitions contain no administrator's
 * password. Idempotent: reuses the password of existing links.
 *
 * @returns the credentials of the user
 */
export async function ensureShovelUser(
  oldClient: HttpClient,
  username: string,
  vhosts: Iterable<string>,
  links: readonly MigrationLink[],
): Promise<PasswordCredentials> {
  const existingUri = links.map((link) => new URL(getOldClusterUri(link))).find((uri) => uri.username === username)
  const password = existingUri?.password ?? randomBytes(24).toString('hex')
  // Without the `impersonator` tag, the broker rejects messages whose `user_id` names another user.
  await users.put(oldClient, username, {password}, 'impersonator')
  for (const vhost of vhosts)
    await permissions.set(oldClient, vhost, username, {configure: '^$', write: `^${migrationPrefix}`, read: '.*'})
  return {username, password}
}
