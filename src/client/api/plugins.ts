import {setTimeout} from 'node:timers/promises'
import {byBytes} from '../../lib/byte_order.js'
import {ToolError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import {isCore} from './erlang_applications.js'
import * as overview from './overview.js'

const pollMs = 500
/** A node that has just started may need this long, because it reports its statistics every 5 seconds. */
const patienceMs = 10_000

interface Application {
  name: string
  version: string
  description: string
}

interface Node {
  running: boolean
  enabled_plugins?: string[]
  applications?: Application[]
}

export interface Plugin {
  name: string
  /** Whether the plugin is in the node's enabled plugins file, which `rabbitmq-plugins enable` writes. */
  isExplicit: boolean
  /** Missing if the plugin is not running. */
  version?: string
  description?: string
}

/** Libraries whose names look like plugins. */
const libraries = new Set(['rabbitmq_amqp_client', 'rabbitmq_aws', 'rabbitmq_stream_common'])

/**
 * Lists the plugins that are enabled on a node and the libraries that they need, by name. The API returns the names of
 * explicitly enabled plugins and all running applications, but not which applications are plugins.
 *
 * @throws ToolError (69) if the node does not report its plugins
 */
export async function listActive(client: HttpClient, node: string): Promise<Plugin[]> {
  const {rabbitmq_version: release} = await overview.get(client)
  const {enabled_plugins: explicit, applications} = await getStatistics(client, node)
  const running = applications.filter(({name}) => !isCore(name, release))
  const names = new Set([...explicit, ...running.map(({name}) => name)])
  return [...names].sort(byBytes).map((name) => ({
    ...running.find((application) => application.name === name),
    name,
    isExplicit: explicit.includes(name),
  }))
}

/** @throws as `listActive` does */
export const listRunning = async (client: HttpClient, node: string): Promise<string[]> =>
  (await listActive(client, node)).filter(({version}) => version !== undefined).map(({name}) => name)

const nodeShape = {enabled_plugins: 'list?', applications: 'list?'} as const

async function getStatistics(client: HttpClient, node: string): Promise<Required<Node>> {
  const columns = 'running,enabled_plugins,applications'
  for (const end = Date.now() + patienceMs; ; await setTimeout(pollMs)) {
    const {running, enabled_plugins, applications} = await client.get<Node>(path`/nodes/${node}`, {columns}, nodeShape)
    if (enabled_plugins && applications) return {running, enabled_plugins, applications}
    if (!running || Date.now() > end)
      throw new ToolError(`node ${node} does not report its plugins: check that it is running.`, 'unavailable')
  }
}

/** Tells plugins from the libraries that they need. */
export const isPlugin = ({name, isExplicit}: Plugin) =>
  isExplicit || (name.startsWith('rabbitmq_') && !libraries.has(name))
