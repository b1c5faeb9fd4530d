import {createHash} from 'node:crypto'
import * as exchanges from '../../client/api/exchanges/index.ts'
import {listNamedVhosts} from '../../client/api/lookup.ts'
import * as parameters from '../../client/api/parameters.ts'
import * as shovels from '../../client/api/shovels.ts'
import {VhostNotFound} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {ignoreError, ToolError} from '../../lib/errors.ts'
import {isObject, type JsonObject} from '../../lib/json.ts'
import type {ResourceRef} from '../state/counts.ts'
import {markerName, migrationPrefix} from '../temporary.ts'
import type {OldCluster} from './clusters.ts'
import {isUserOf, listShovelUsers} from './shovel_users.ts'
import type {ClusterClients, ClusterSide} from './sides.ts'

/**
 * A queue on both clusters, and the shovel that moves its messages to the `active` one, where its consumers are. The
 * shovel is stored on the new cluster, and is untrusted: any policymaker of the virtual host can write it.
 */
export interface MigrationLink extends ResourceRef {
  active: ClusterSide
  shovel: string
  value: JsonObject
  /** The URI, including credentials, with which the shovel connects to the old cluster. */
  oldUri: URL
}

const maxNameBytes = 255

/** Derives the name of a queue's shovel. Uses a hash of the queue name if the result would be too long. */
export function toLinkName(queue: string): string {
  const name = `${migrationPrefix}${queue}`
  if (Buffer.byteLength(name) <= maxNameBytes) return name
  return `${migrationPrefix}${createHash('sha256').update(queue).digest('hex')}`
}

/** A link is named after its source queue, and connects its virtual host to the one of that name on a remote host. */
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
  /** The `rmqctl-migrate-*` shovels that are malformed, or in a virtual host without a link to the old cluster. */
  ignored: ResourceRef[]
}

/**
 * Reads the links of one virtual host or of all. They must lead to `old`, because a command with the wrong `--from`
 * would find no messages left to move, and delete shovels that are still needed.
 *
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

/** Returns a test of whether a link leads to this old cluster: by its generated user, or else by the marker. */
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

/** Lists the marker exchanges of one virtual host or of all: `GET /api/exchanges[/{vhost}]`. */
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
 * Lists the virtual hosts that have a marker on the old cluster, but neither a marker nor a link on the new one. An
 * interrupted `migrate finish` cannot be the cause, because it deletes the new cluster's markers last.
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
