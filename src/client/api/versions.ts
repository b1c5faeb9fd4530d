import {ignoreStatus} from '../../lib/errors.ts'
import {
  type Capability,
  type FeatureName,
  findUnsupportedError,
  sortVersions,
  supports,
} from '../../model/capabilities.ts'
import {cachePerClient} from '../http/cache.ts'
import type {HttpClient} from '../http/client.ts'
import * as overview from './overview.ts'

interface ClusterNode {
  running: boolean
  applications?: {name: string; version: string}[]
}

interface ClusterInfo {
  versions: string[]
  /** The number of cluster members, or 0 if it is unknown. */
  nodeCount: number
  /** The names of the Erlang applications of all running nodes. Empty if they are unknown. */
  applications: Set<string>
}

/**
 * Lists the distinct versions of the running nodes, the oldest first: `GET /api/overview` and `GET /api/nodes`
 * (cached). Without statistics or the monitoring tag, only the version of the serving node is known.
 */
export const list = async (client: HttpClient): Promise<string[]> => (await getClusterInfo(client)).versions

/** Counts the nodes, running or not: `GET /api/nodes` (cached). Without the monitoring tag, the result is `undefined`. */
export const countNodes = async (client: HttpClient): Promise<number | undefined> =>
  (await getClusterInfo(client)).nodeCount || undefined

/** Whether a plugin runs on any node, or the API does not report the plugins: `GET /api/nodes` (cached). */
export async function mayRunPlugin(client: HttpClient, name: string): Promise<boolean> {
  const {applications} = await getClusterInfo(client)
  return applications.size === 0 || applications.has(name)
}

const getClusterInfo = cachePerClient(fetchClusterInfo)

async function fetchClusterInfo(client: HttpClient): Promise<ClusterInfo> {
  const query = {columns: 'running,applications.name,applications.version'}
  const [{rabbitmq_version: servingVersion}, nodes = []] = await Promise.all([
    overview.get(client),
    // The API responds with 500 if the statistics database of a node has stopped.
    client.list<ClusterNode>('/nodes', query, {applications: 'list?'}).catch(ignoreStatus(401, 403, 404, 500)),
  ])
  const applications = nodes.flatMap(({running, applications = []}) => (running ? applications : []))
  const versions = applications.filter(({name}) => name === 'rabbit').map(({version}) => version)
  return {
    versions: sortVersions(new Set([servingVersion, ...versions])),
    nodeCount: nodes.length,
    applications: new Set(applications.map(({name}) => name)),
  }
}

/** Whether all versions that `list` finds have a capability: `GET /api/overview` and `GET /api/nodes` (cached). */
export const clusterSupports = async (client: HttpClient, capability: Capability): Promise<boolean> =>
  supports(await list(client), capability)

/**
 * Whether the serving node has a capability: `GET /api/overview` (cached). Use it for what that node alone decides,
 * such as how it reads a request or what its CLI tools print.
 */
export const nodeSupports = async (client: HttpClient, capability: Capability): Promise<boolean> =>
  supports((await overview.get(client)).rabbitmq_version, capability)

/**
 * Checks that all versions that `list` finds have the features: `GET /api/overview` and `GET /api/nodes` (cached). Call
 * it before a change that an older broker would accept and ignore.
 *
 * @throws UnsupportedFeature or MissingFromApi (69), which names the version that has the feature
 */
export async function assertSupported(client: HttpClient, names: readonly FeatureName[]): Promise<void> {
  const error = names.length > 0 && findUnsupportedError(await list(client), names)
  if (error) throw error
}
