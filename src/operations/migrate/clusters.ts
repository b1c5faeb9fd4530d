import {ignoreNotFound} from '../../client/api/broker_errors.js'
import {findListeners} from '../../client/api/cluster.js'
import * as exchanges from '../../client/api/exchanges.js'
import * as features from '../../client/api/features.js'
import * as nodes from '../../client/api/nodes.js'
import * as overview from '../../client/api/overview.js'
import * as parameters from '../../client/api/parameters.js'
import * as users from '../../client/api/users.js'
import * as vhosts from '../../client/api/vhosts.js'
import {supports} from '../../client/capabilities.js'
import type {Credentials} from '../../client/http/auth.js'
import type {HttpClient} from '../../client/http/client.js'
import type {Recorder} from '../../client/http/recorder.js'
import {resolveCluster} from '../../config/clusters.js'
import {connect} from '../../config/connect.js'
import type {ConnectionFlags} from '../../config/layers.js'
import type {Settings} from '../../config/resolve.js'
import {ToolError} from '../../lib/errors.js'
import type {Json} from '../../lib/json.js'
import type {Context} from '../../output/context.js'
import {generateTemporaryName, migrationPrefix} from '../messages/move/temporary.js'
import type {MigrationTarget} from './definitions.js'

/**
 * Builds the AMQP URI at which the new cluster reaches a virtual host of the old one. `previousUri` is the URI that the
 * shovel already has, if any.
 */
export type AmqpUriBuilder = (vhost: string, previousUri?: string) => string

export type PasswordCredentials = Extract<Credentials, {password: string}>

/** The cluster that is being migrated from, and how the new cluster reaches it. */
export class OldCluster {
  private constructor(
    readonly client: HttpClient,
    /** The profile name, such as `blue`, or the URL. */
    readonly name: string,
    private readonly settings: Settings,
  ) {}

  /**
   * @param name a profile name or a URL
   * @param recorder the recorder of the new cluster, so that a recorded run changes neither cluster
   */
  static async connect(
    context: Context,
    name: string,
    flags: ConnectionFlags,
    recorder?: Recorder,
  ): Promise<OldCluster> {
    const settings = {...(await resolveCluster(name, flags, context)), ...(recorder && {recorder})}
    const client = connect(context.io, settings, {idleMs: 0})
    return new OldCluster(client, settings.profile ?? client.url, settings)
  }

  /**
   * Returns a function that builds the AMQP URIs of this cluster's virtual hosts.
   *
   * @param amqpUrl such as `amqps://mq1:5671`; defaults to the address in the previous URI, or else to the API host
   *   with the AMQP port that the broker reports
   * @param shovelCredentials defaults to the credentials of this command
   * @throws ToolError (78) if the credentials are a token, (69) if the broker reports no AMQP listener
   */
  async createUriBuilder(amqpUrl?: string, shovelCredentials?: PasswordCredentials): Promise<AmqpUriBuilder> {
    const credentials = shovelCredentials ?? (await this.getCredentials())
    const defaultUrl = amqpUrl ?? (await this.fetchAmqpAddress())
    const userInfo = `${encodeURIComponent(credentials.username)}:${encodeURIComponent(credentials.password)}`
    return (vhost, previousUri) => {
      const base = new URL(amqpUrl ?? previousUri ?? defaultUrl)
      return `${base.protocol}//${userInfo}@${base.host}/${encodeURIComponent(vhost)}${base.search}`
    }
  }

  /** Returns the credentials of this command, for the shovels. @throws ToolError (78) if they are a token */
  async getCredentials(): Promise<PasswordCredentials> {
    const credentials = (await this.settings.targets[0]?.login.getCredentials()) as Credentials
    if (!('token' in credentials)) return credentials
    throw new ToolError(
      `shovels need a user with a password on ${this.name}, but you authenticated with a token: add --create-user.`,
      'config',
    )
  }

  /**
   * Returns the API host with the AMQP port of the serving node. Other nodes may use other ports.
   *
   * @throws ToolError (69) if the node reports no AMQP listener
   */
  async fetchAmqpAddress(): Promise<string> {
    const [listeners = [], {node}] = await Promise.all([findListeners(this.client), overview.get(this.client)])
    const {protocol, hostname} = new URL(this.client.url)
    const preferredProtocols = protocol === 'https:' ? ['amqp/ssl', 'amqp'] : ['amqp', 'amqp/ssl']
    const [listener] = preferredProtocols.flatMap((name) =>
      listeners.filter((candidate) => candidate.node === node && candidate.protocol === name),
    )
    if (!listener) throw new ToolError(`${this.name} does not report its AMQP port: add --from-amqp.`, 'unavailable')
    return `${listener.protocol === 'amqp' ? 'amqp' : 'amqps'}://${hostname}:${listener.port}`
  }
}

/** The cluster ID alone does not identify a cluster, because importing definitions copies it. */
async function fetchClusterIdentity(client: HttpClient) {
  const [globalParameters, members] = await Promise.all([
    parameters.listGlobal(client),
    nodes.list(client, ['name', 'running', 'os_pid', 'uptime']),
  ])
  return {id: globalParameters.find(({name}) => name === 'internal_cluster_id')?.value ?? null, nodes: members}
}

/** How much the uptime of one node may differ between two responses, which are not simultaneous. */
const uptimeToleranceMs = 60_000

/**
 * Checks that the old and new clusters differ. Shovels from a cluster to itself would move the same messages in an
 * endless loop.
 *
 * @throws ToolError (64) if both are the same cluster
 */
export async function assertDistinctClusters(oldCluster: OldCluster, newClient: HttpClient): Promise<void> {
  const [oldIdentity, newIdentity] = await Promise.all([
    fetchClusterIdentity(oldCluster.client),
    fetchClusterIdentity(newClient),
  ])
  const hasCommonNode = oldIdentity.nodes.some(({name, os_pid, uptime = 0}) =>
    newIdentity.nodes.some(
      (node) =>
        node.name === name && node.os_pid === os_pid && Math.abs((node.uptime ?? 0) - uptime) < uptimeToleranceMs,
    ),
  )
  if (oldIdentity.id === newIdentity.id && hasCommonNode)
    throw new ToolError(
      `${oldCluster.name} is the new cluster itself: select another one with --from or --to.`,
      'usage',
    )
}

/** The global parameter in which the new cluster records the cluster that it is migrating from. */
const markerParameter = `${migrationPrefix}from`

interface MigrationMarker {
  id: Json
  nodes: string[]
  /** The dedicated shovel user on the old cluster. */
  user?: string
}

const fetchMigrationMarker = async (newClient: HttpClient) =>
  (await parameters.listGlobal(newClient)).find(({name}) => name === markerParameter)?.value as
    | MigrationMarker
    | undefined

/** Any policymaker on the new cluster can edit the marker, so a name without the migration prefix is ignored. */
async function fetchShovelUsername(newClient: HttpClient): Promise<string | undefined> {
  const user = (await fetchMigrationMarker(newClient))?.user
  return user?.startsWith(migrationPrefix) ? user : undefined
}

/**
 * Whether an earlier run has requested a dedicated shovel user. The marker alone is not enough: a policymaker could
 * delete it, and the next `migrate start` would put an administrator's password into the shovels.
 */
export const hasShovelUser = async (oldCluster: OldCluster, newClient: HttpClient): Promise<boolean> =>
  (await fetchShovelUsername(newClient)) !== undefined ||
  (await users.list(oldCluster.client, ['name'])).some(({name}) => name.startsWith(migrationPrefix))

/**
 * Records on the new cluster which cluster it is migrating from. Without this marker, a command that named a third
 * cluster would find no messages there and remove the links.
 *
 * @returns the name of the dedicated shovel user, or `undefined` if neither this run nor an earlier one requested it
 */
export async function writeMigrationMarker(
  oldCluster: OldCluster,
  newClient: HttpClient,
  isUserRequested: boolean,
): Promise<string | undefined> {
  const {id, nodes} = await fetchClusterIdentity(oldCluster.client)
  const needsUser = isUserRequested || (await hasShovelUser(oldCluster, newClient))
  const user = needsUser ? ((await fetchShovelUsername(newClient)) ?? generateTemporaryName('migrate')) : undefined
  await parameters.setGlobal(newClient, {
    name: markerParameter,
    value: {id, nodes: nodes.map(({name}) => name), ...(user && {user})},
  })
  return user
}

/**
 * Checks the old cluster against the migration marker, if there is one.
 *
 * @throws ToolError (64) if the new cluster is migrating from a different cluster
 */
export async function assertMarkerMatches(oldCluster: OldCluster, newClient: HttpClient): Promise<void> {
  const marker = await fetchMigrationMarker(newClient)
  if (!marker) return
  const {id, nodes} = await fetchClusterIdentity(oldCluster.client)
  if (marker.id === id && nodes.some(({name}) => marker.nodes.includes(name))) return
  throw new ToolError(
    `the new cluster is already linked to ${marker.nodes.join(', ')}, not to ${oldCluster.name}: specify the correct cluster with --from, or finish that migration first.`,
    'usage',
  )
}

/** Deletes the dedicated shovel user from the old cluster and the migration marker from the new one, if they exist. */
export async function clearMigrationMarker(oldCluster: OldCluster, newClient: HttpClient): Promise<void> {
  const user = await fetchShovelUsername(newClient)
  if (user) await ignoreNotFound(users.remove(oldCluster.client, user))
  await ignoreNotFound(parameters.clearGlobal(newClient, markerParameter))
}

/**
 * Fetches the properties of the new cluster that determine which definitions it accepts.
 *
 * @param queueType the value of `--queue-type`
 */
export async function fetchMigrationTarget(client: HttpClient, queueType?: string): Promise<MigrationTarget> {
  const {rabbitmq_version: version} = await overview.get(client)
  const [types, allUsers, allVhosts, deprecated] = await Promise.all([
    exchanges.listTypes(client),
    users.listWithHashes(client),
    vhosts.list(client, ['name', 'default_queue_type']),
    supports(version, 'deprecatedFeatureStates') ? features.listDeprecated(client, 'all') : [],
  ])
  return {
    version,
    users: new Map(allUsers.map(({name, password_hash: hash}) => [name, hash])),
    vhosts: new Map(allVhosts.map(({name, default_queue_type: type}) => [name, type])),
    exchangeTypes: new Set(types),
    rejectsTransientQueues: deprecated.some(
      ({name, state}) => name === 'transient_nonexcl_queues' && state === 'denied',
    ),
    queueType,
  }
}
