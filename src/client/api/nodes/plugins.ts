import {compareBytes} from '../../../lib/byte_order.ts'
import {ignoreStatus, ToolError} from '../../../lib/errors.ts'
import {isCoreApplication} from '../../../model/erlang_applications.ts'
import type {HttpClient} from '../../http/client.ts'
import * as overview from '../overview.ts'
import {assertStatistics} from '../statistics.ts'
import * as environment from './environment.ts'
import * as nodes from './index.ts'

export interface Plugin {
  name: string
  /** Whether the plugin is in the node's enabled plugins file, which `rabbitmq-plugins enable` writes. */
  isExplicit: boolean
  /** The version of the plugin. Absent if it is not running. */
  version?: string
  description?: string
}

/** Libraries whose names look like plugins. */
const libraries = new Set(['rabbitmq_amqp_client', 'rabbitmq_aws', 'rabbitmq_stream_common'])

/**
 * Lists the plugins that are enabled on a node and their dependencies, sorted by name: `GET /api/nodes/{name}`. The API
 * returns the explicitly enabled plugins and all running applications, but not which applications are plugins.
 *
 * @throws ToolError (69) if the node does not report its plugins
 */
export async function listActive(client: HttpClient, node: string): Promise<Plugin[]> {
  const {rabbitmq_version: version} = await overview.get(client)
  const {enabled_plugins: explicitlyEnabled, applications} = await getStatistics(client, node)
  const runningPlugins = applications.filter(({name}) => !isCoreApplication(name, version))
  const names = new Set([...explicitlyEnabled, ...runningPlugins.map(({name}) => name)])
  return [...names].sort(compareBytes).map((name) => ({
    ...runningPlugins.find((application) => application.name === name),
    name,
    isExplicit: explicitlyEnabled.includes(name),
  }))
}

/**
 * Like `listActive`, but reflects even a change in the last few seconds. Statistics lag, so they are compared with
 * `GET /api/config/effective`. If that cannot be read, as for any but the serving node, it waits for their next
 * refresh.
 */
export async function listCurrent(client: HttpClient, node: string): Promise<Plugin[]> {
  if ((await findEnvironment(client, node)) === undefined) await nodes.awaitNextStatistics(client, node)
  return listActive(client, node)
}

const findEnvironment = async (client: HttpClient, node: string) =>
  (await overview.get(client)).node === node ? environment.findText(client) : undefined

/**
 * Lists the names of the running plugins and their dependencies: `GET /api/nodes/{name}`.
 *
 * @throws ToolError (69) if the node does not report its plugins
 */
export const listRunning = async (client: HttpClient, node: string): Promise<string[]> =>
  (await listActive(client, node)).filter(({version}) => version !== undefined).map(({name}) => name)

async function getStatistics(client: HttpClient, node: string) {
  const query = {columns: 'running,uptime,enabled_plugins,applications'}
  const settings = await findEnvironment(client, node)
  const {enabled_plugins, applications} = await nodes.get(
    client,
    node,
    query,
    ['enabled_plugins', 'applications'],
    environment.listApplications(settings),
  )
  if (enabled_plugins && applications) return {enabled_plugins, applications}
  await assertStatistics(client, 'plugins')
  throw new ToolError(`node ${node} does not report its plugins: check that it is running.`, 'unavailable')
}

/** Whether an application is a plugin rather than a library that a plugin depends on. */
export const isPlugin = ({name, isExplicit}: Plugin) =>
  isExplicit || (name.startsWith('rabbitmq_') && !libraries.has(name))

/** The API does not report dependencies. `NAME_management` and `NAME_examples` need no entry under `NAME`. */
const dependents = new Map([
  ['rabbitmq_management', /_management$|^rabbitmq_(top|tracing)$/],
  ['rabbitmq_management_agent', /_management$|^rabbitmq_(top|tracing|prometheus)$/],
  ['rabbitmq_web_dispatch', /_management$|^rabbitmq_(top|tracing|prometheus)$/],
  ['rabbitmq_mqtt', /^rabbitmq_web_mqtt/],
  ['rabbitmq_stomp', /^rabbitmq_web_stomp/],
])

/**
 * Whether a plugin is known to start again when its node restarts, because it or a plugin that depends on it is
 * explicitly enabled. That it runs now proves nothing: a plugin disabled with `--offline` runs until the restart.
 */
export function staysEnabled(name: string, active: readonly Plugin[]): boolean {
  const enablers = ['', '_management', '_examples'].map((suffix) => name + suffix)
  return active.some(
    (each) => each.isExplicit && (enablers.includes(each.name) || dependents.get(name)?.test(each.name)),
  )
}

export type RequiredPlugin = 'rabbitmq_federation' | 'rabbitmq_shovel' | 'rabbitmq_shovel_management'

/**
 * Whether a plugin runs on the serving node: `GET /api/extensions`, which lists the management plugins for any user.
 * Federation and shovels can run without their management plugins, so if the management plugin is absent, this function
 * tries `GET /api/config/effective`, and then `GET /api/nodes/{name}`, whose list of applications is a few seconds old.
 *
 * @returns `undefined` if neither fallback endpoint reports the running applications to this user
 */
export async function isRunning(client: HttpClient, plugin: RequiredPlugin): Promise<boolean | undefined> {
  const extensions = await client.list<{javascript?: string}>('/extensions')
  // A management plugin depends on the plugin that it manages.
  const script = plugin === 'rabbitmq_federation' ? 'federation.js' : 'shovel.js'
  if (extensions.some(({javascript}) => javascript === script)) return true
  if (plugin === 'rabbitmq_shovel_management') return false
  const settings = await environment.findText(client)
  if (settings !== undefined) return settings.includes(`{${plugin},`)
  const {node} = await overview.get(client)
  if (!node) return undefined
  const query = {columns: 'running,uptime,enabled_plugins,applications.name'}
  const response = await nodes.get(client, node, query, ['applications']).catch(ignoreStatus(401, 403))
  return response?.applications?.some(({name}) => name === plugin)
}
