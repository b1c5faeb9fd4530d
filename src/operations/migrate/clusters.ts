import {findListeners} from '../../client/api/cluster.ts'
import * as nodes from '../../client/api/nodes/index.ts'
import * as overview from '../../client/api/overview.ts'
import * as parameters from '../../client/api/parameters.ts'
import type {Credentials, PasswordCredentials} from '../../client/http/auth.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {resolveCluster} from '../../config/clusters.ts'
import {connect} from '../../config/connect.ts'
import type {ConnectionFlags} from '../../config/layers.ts'
import type {Settings} from '../../config/resolve.ts'
import {ToolError} from '../../lib/errors.ts'
import {toCanonicalJson} from '../../lib/json.ts'
import type {Context} from '../../output/context.ts'

/** The cluster that is being migrated from, and how the new cluster reaches it. */
export class OldCluster {
  readonly #settings: Settings
  readonly client: HttpClient
  /** The profile name, such as `blue`, or the URL. */
  readonly name: string

  private constructor(client: HttpClient, name: string, settings: Settings) {
    this.client = client
    this.name = name
    this.#settings = settings
  }

  /** Creates the client for the old cluster. @param name a profile name or a URL */
  static async connect(
    context: Context,
    name: string,
    flags: ConnectionFlags,
    mode: Pick<Settings, 'isDryRun'> = {},
  ): Promise<OldCluster> {
    const settings = {...(await resolveCluster(name, flags, context)), ...mode}
    const client = connect(context, settings, {idleMs: 0})
    return new OldCluster(client, settings.profile ?? client.url, settings)
  }

  /**
   * Returns rmqctl's login to the old cluster, which the shovels use too with --no-create-user.
   *
   * @throws ToolError (78) if rmqctl logs in with a token
   */
  async getCredentials(): Promise<PasswordCredentials> {
    const credentials = (await this.#settings.targets[0]?.login.getCredentials()) as Credentials
    if (!('token' in credentials)) return credentials
    throw new ToolError(
      `shovels need a user with a password on ${this.name}, but you authenticated with a token: omit --no-create-user.`,
      'config',
    )
  }

  /**
   * Returns the AMQP address for the shovels, such as `amqp://mq1:5672`: the management host, with the serving node's
   * port.
   *
   * @param mayUseNodeName whether to fall back on another node (`mq2` for `rabbit@mq2`) if the serving node has no
   *   listener, as when it is drained. On the new cluster, that hostname may resolve to a different machine.
   * @throws ToolError (69) if no AMQP listener is found, (64) if the API is reached through a tunnel
   */
  async fetchAmqpAddress(mayUseNodeName: boolean): Promise<string> {
    // At the far end of a tunnel, a host such as localhost may be the old cluster. For the shovels it is the new one.
    if (this.client.tunnel)
      throw new ToolError(
        `${this.name} is reached through ${this.client.tunnel.label}, which the new cluster cannot use: add --from-amqp.`,
        'usage',
      )
    const [listeners = [], {node}] = await Promise.all([findListeners(this.client), overview.get(this.client)])
    const {protocol, hostname} = new URL(this.client.url)
    const preferredProtocols = protocol === 'https:' ? ['amqp/ssl', 'amqp'] : ['amqp', 'amqp/ssl']
    const candidates = preferredProtocols.flatMap((name) => listeners.filter((each) => each.protocol === name))
    const listener = candidates.find((each) => each.node === node) ?? (mayUseNodeName ? candidates[0] : undefined)
    if (!listener) throw new ToolError(`${this.name} does not report its AMQP port: add --from-amqp.`, 'unavailable')
    const host = listener.node === node ? hostname : listener.node.split('@')[1]
    return `${listener.protocol === 'amqp' ? 'amqp' : 'amqps'}://${host}:${listener.port}`
  }
}

/** The ID alone does not identify a cluster, because importing definitions copies it. */
async function fetchClusterIdentity(client: HttpClient) {
  const [globalParameters, members] = await Promise.all([
    parameters.listGlobalByPrefix(client, 'internal_cluster_id'),
    nodes.list(client, ['name', 'running', 'os_pid', 'uptime']),
  ])
  // Any policymaker can replace it with a value of another type.
  const id = toCanonicalJson(globalParameters.find(({name}) => name === 'internal_cluster_id')?.value)
  return {id, nodes: members}
}

/** How much the uptime of one node may differ between two responses, which are not simultaneous. */
const uptimeToleranceMs = 60_000

/**
 * Checks that the clusters differ. Shovels from a cluster to itself would move messages in an endless loop.
 *
 * @throws ToolError (64) if they do not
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
