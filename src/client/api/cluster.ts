import {HttpError, ToolError} from '../../lib/errors.js'
import type {HttpClient} from '../http/client.js'
import * as nodes from './nodes.js'
import * as session from './session.js'

export interface Listener {
  node: string
  protocol: string
  ip_address: string
  port: number
}

/** Other members depend on the release. */
export interface FeatureFlag {
  name: string
  state: string
  [member: string]: unknown
}

export interface Status {
  /** The node that answers. */
  node: string
  rabbitmq_version: string
  erlang_version: string
  product_name: string
  cluster_name: string
  /** Only on 4.x. */
  cluster_tags?: Record<string, string>
  listeners: Listener[]
  nodes: nodes.Node[]
  /** Missing if the user may not see them. */
  feature_flags?: FeatureFlag[]
}

const overviewMembers = ['node', 'rabbitmq_version', 'erlang_version', 'product_name', 'cluster_name', 'cluster_tags']
const listenerMembers = ['node', 'protocol', 'ip_address', 'port'].map((member) => `listeners.${member}`)
const nodeMembers = [
  'name',
  'type',
  'running',
  'being_drained',
  'partitions',
  'mem_alarm',
  'disk_free_alarm',
  'processors',
]

/** Lists what all nodes listen on, or returns nothing if that is hidden from the user. */
export const findListeners = async (client: HttpClient): Promise<Listener[] | undefined> =>
  (await client.get<Partial<Status>>('/overview', {columns: listenerMembers.join(',')}, {listeners: 'list?'})).listeners

/**
 * Lists what a node and its plugins listen on. The clustering listener appears when the node has booted.
 * @throws ToolError (77) if they are hidden from the user, (69) if the API has no statistics
 */
export async function listListeners(client: HttpClient, node: string): Promise<Listener[]> {
  const listeners = await findListeners(client)
  if (listeners) return listeners.filter((listener) => listener.node === node)
  const user = await session.whoami(client)
  if (session.seesAll(user))
    throw new ToolError(
      'the management API hides the listeners while its statistics are disabled: enable them in the configuration of the broker.',
      'unavailable',
    )
  throw new ToolError(
    `the management API hides the listeners from user '${user.name}': give the user the monitoring tag.`,
    'noPermission',
  )
}

/** A running node has booted when its clustering listener is open: only the client listeners open later. */
export async function getBootState(client: HttpClient, name: string): Promise<'booted' | 'booting' | 'stopped'> {
  const listeners = await listListeners(client, name)
  if (!(await nodes.list(client, ['name', 'running'])).some((node) => node.name === name && node.running))
    return 'stopped'
  return listeners.some(({protocol}) => /^clustering/.test(protocol)) ? 'booted' : 'booting'
}

export async function getStatus(client: HttpClient): Promise<Status> {
  const overview = await client.get<Status>(
    '/overview',
    {columns: [...overviewMembers, ...listenerMembers].join(',')},
    {listeners: 'list?'},
  )
  const members = [...nodeMembers, 'applications.name', 'applications.version']
  return {...overview, nodes: await nodes.list(client, members), ...(await listFeatureFlags(client))}
}

/** 3.10.8 shows feature flags only to administrators. */
async function listFeatureFlags(client: HttpClient): Promise<Pick<Status, 'feature_flags'>> {
  try {
    return {feature_flags: await client.list<FeatureFlag>('/feature-flags', {}, {name: 'string'})}
  } catch (error) {
    if (HttpError.is(error, 401)) return {}
    throw error
  }
}

export const rename = (client: HttpClient, name: string) => client.put('/cluster-name', {name})
