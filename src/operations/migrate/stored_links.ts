import {createHash} from 'node:crypto'
import * as exchanges from '../../client/api/exchanges/index.js'
import {listNamedVhosts} from '../../client/api/lookup.js'
import * as parameters from '../../client/api/parameters.js'
import * as shovels from '../../client/api/shovels.js'
import {VhostNotFound} from '../../client/broker_errors.js'
import type {HttpClient} from '../../client/http/client.js'
import {ignoreError, ToolError} from '../../lib/errors.js'
import {isObject, type JsonObject} from '../../lib/json.js'
import type {ResourceRef} from '../state/counts.js'
import {migrationPrefix} from '../temporary.js'
import type {OldCluster} from './clusters.js'
import {isUserOf, listShovelUsers} from './shovel_users.js'
import type {ClusterClients, ClusterSide} from './sides.js'

/**
 * A queue that exists on both clusters of a migration, and the shovel that moves its messages to the `active` cluster, where
 * its consumers are. The shovel is stored on the new cluster, and is untrusted: any policymaker of the virtual host can
 * write it.
 */
export interface MigrationLink extends ResourceRef {
  active: ClusterSide
  shovel: string
  value: JsonObject
  /** The URI, including credentials, with which the shovel connects to the old cluster. */
  oldUri: URL
}

/** The name of the exchange that marks a virtual host as migrating, on both clusters. */
export const markerName = `${migrationPrefix}marker`

/** The maximum length of a migration shovel's name, in bytes. */
const maxNameBytes = 255

/** Derives the name of a queue's shovel. Uses a hash of the queue name if the result would be too long. */
export function toLinkName(queue: string): string {
  const name = `${migrationPrefix}${queue}`
  if (Buffer.byteLength(name) <= maxNameBytes) return name
  return `${migrationPrefix}${createHash('sha256').update(queue).digest('hex')}`
}

/**
 * Parses the runtime parameter of a migration shovel. Returns `undefined` unless the shovel is named after its source queue,
 * and runs between its own virtual host and the virtual host of that name on a remote host.
 */
function parseLink({vhost, name: shovel, value}: parameters.Parameter): MigrationLink | undefined {
  if (!isObject(value)) return undefined
  const {'src-queue': name, 'src-uri': sourceUri, 'dest-uri': destinationUri} = value
  const active = destinationUri === shovels.toLocalUri(vhost) ? 'new' : 'old'
  const [localUri, remoteUri] = active === 'new' ? [destinationUri, sourceUri] : [sourceUri, destinationUri]
  if (typeof name !== 'string' || shovel !== toLinkName(name) || localUri !== shovels.toLocalUri(vhost))
    return undefined
  if (typeof remoteUri !== 'string' || !URL.canParse(remoteUri)) return undefined
  const oldUri = new URL(remoteUri)
  if (oldUri.host === '' || oldUri.pathname !== `/${encodeURIComponent(vhost)}`) return undefined
  return {vhost, name, active, shovel, value, oldUri}
}

export interface StoredLinks {
  links: MigrationLink[]
  /**
   * The shovels whose names start with `rmqctl-migrate-`, but that are malformed, or are in a virtual host where no
   * migration shovel leads to the old cluster (`--from`).
   */
  ignored: ResourceRef[]
}

/**
 * Reads the migration's shovels (links) from the new cluster, and checks that they lead to the given old cluster. Without
 * this check, a command with the wrong `--from` would find no messages left to move, and delete shovels that are still
 * needed.
 *
 * @param onlyVhost `undefined` for all virtual hosts
 * @throws ToolError (64) if a selected virtual host of the old cluster is linked to another cluster
 */
export async function fetchStoredLinks(
  old: OldCluster,
  newClient: HttpClient,
  onlyVhost?: string,
): Promise<StoredLinks> {
  const shovels = await (onlyVhost === undefined
    ? parameters.list(newClient, undefined, 'shovel')
    : parameters.listInVhost(newClient, onlyVhost, 'shovel').catch(ignoreError(VhostNotFound)))
  const candidates = (shovels ?? []).filter(({name}) => name.startsWith(migrationPrefix))
  if (candidates.length === 0) return {links: [], ignored: []}
  const [oldVhosts, isCorroborated] = await Promise.all([
    listNamedVhosts(
      old.client,
      candidates.map(({vhost}) => vhost),
    ),
    fetchLinkPredicate(old.client, onlyVhost),
  ])
  const parsedLinks = candidates.flatMap((candidate) => parseLink(candidate) ?? [])
  const linkedVhosts = new Set(parsedLinks.filter(isCorroborated).map(({vhost}) => vhost))
  const foreignLink = parsedLinks.find(
    ({vhost}) => !linkedVhosts.has(vhost) && oldVhosts.some(({name}) => name === vhost),
  )
  if (foreignLink) {
    const {vhost, shovel, oldUri} = foreignLink
    throw new ToolError(
      `vhost '${vhost}' is already linked to ${oldUri.host}, not to ${old.name}: specify the correct cluster with --from, select another virtual host with --vhost, or delete the shovel '${shovel}' if it is not yours.`,
      'usage',
    )
  }
  return {
    links: parsedLinks.filter(({vhost}) => linkedVhosts.has(vhost)),
    ignored: candidates.filter((candidate) => !linkedVhosts.has(candidate.vhost) || !parseLink(candidate)),
  }
}

/**
 * Returns a function that tests whether a migration shovel connects to the old cluster (`oldClient`), and not to some
 * other cluster.
 *
 * The test compares the username in the shovel's URI with the users that `migrate` has generated on the old cluster for
 * the shovel's virtual host. If the username does not start with `rmqctl-migrate-`, or there are no such users, the
 * test checks only that the old cluster marks the virtual host as migrating (`markerName`).
 */
async function fetchLinkPredicate(
  oldClient: HttpClient,
  onlyVhost?: string,
): Promise<(link: MigrationLink) => boolean> {
  const [allUsers, preparedVhosts] = await Promise.all([
    listShovelUsers(oldClient),
    listPreparedVhosts(oldClient, onlyVhost),
  ])
  return ({vhost, oldUri: {username}}) => {
    const vhostUsers = username.startsWith(migrationPrefix) ? allUsers.filter((user) => isUserOf(user, vhost)) : []
    return vhostUsers.length > 0 ? vhostUsers.includes(username) : preparedVhosts.has(vhost)
  }
}

/**
 * Lists the exchanges named `rmqctl-migrate-marker`, each of which marks its virtual host as migrating:
 * `GET /api/exchanges[/{vhost}]`.
 *
 * @param vhost `undefined` for all virtual hosts
 */
export async function listMigrationExchanges(client: HttpClient, vhost?: string): Promise<ResourceRef[]> {
  const listed =
    vhost === undefined
      ? await exchanges.listAll(client)
      : (await exchanges.list(client, vhost, ['name'])).map(({name}) => ({vhost, name}))
  return listed.filter(({name}) => name === markerName)
}

const listPreparedVhosts = async (client: HttpClient, onlyVhost?: string) =>
  new Set((await listMigrationExchanges(client, onlyVhost)).map(({vhost}) => vhost))

/**
 * Lists the virtual hosts of the old cluster that seem to be migrating to another cluster than `clusters.new`. The old
 * cluster marks them as migrating, with the exchange `rmqctl-migrate-marker`, but the new cluster has no marker and no
 * migration shovel for them. An interrupted `migrate finish` cannot be the cause, because it deletes the new cluster's
 * markers last.
 */
export async function listVhostsLinkedElsewhere(
  clusters: ClusterClients,
  {links}: StoredLinks,
  onlyVhost?: string,
): Promise<string[]> {
  const [oldVhosts, newVhosts] = await Promise.all([
    listPreparedVhosts(clusters.old, onlyVhost),
    listPreparedVhosts(clusters.new, onlyVhost),
  ])
  for (const {vhost} of links) newVhosts.add(vhost)
  return [...oldVhosts].filter((vhost) => !newVhosts.has(vhost))
}
