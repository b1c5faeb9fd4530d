import type {HttpClient} from '../../http/client.ts'
import {noStatistics} from '../statistics.ts'
import {nodeSupports} from '../versions.ts'

export type Vhost = {
  name: string
  description?: string
  /** The tags of the virtual host: an array, or an empty string if it was created without tags. */
  tags?: string[] | string
  /** The queue type for declarations without `x-queue-type`. 3.10 returns the string `undefined` if no default is set. */
  default_queue_type?: string
  protected_from_deletion?: boolean
  tracing: boolean
  cluster_state?: Record<string, string>
  metadata?: VhostMetadata
}

/** Fields that were never set are absent. Some RabbitMQ versions return more fields than are declared here. */
export type VhostMetadata = {
  description?: string
  tags?: string[]
  /** The queue type for declarations without `x-queue-type`. 4.0 returns the string `undefined` if no default is set. */
  default_queue_type?: string
}

/** Lists the virtual hosts visible to the user, with `name` and `fields` but no statistics: `GET /api/vhosts`. */
export function list(client: HttpClient, fields: string[]): Promise<Vhost[]> {
  const columns = [...new Set([...fields, 'name'])].join(',')
  return client.list<Vhost>('/vhosts', {columns, ...noStatistics}, {name: 'string'}, isDeleted)
}

/** Lists the names of the virtual hosts visible to the user: `GET /api/vhosts`. */
export const listNames = async (client: HttpClient) => (await list(client, ['name'])).map(({name}) => name)

/**
 * A virtual host that was deleted during the request is still listed, but without any fields (3.10.8) or with only the
 * node's default queue type (4.2.5).
 */
function isDeleted(item: unknown): boolean {
  if (Array.isArray(item)) return item.length === 0
  const fields = Object.keys(item ?? {})
  return fields.sort().join() === 'default_queue_type,metadata'
}

/** Lists the virtual hosts that are down on a node: `GET /api/vhosts`. Empty before 3.7, which reports no states. */
export async function listDownOn(client: HttpClient, node: string): Promise<string[]> {
  const vhosts = await list(client, ['name', 'cluster_state'])
  const names = vhosts.filter(({cluster_state}) => cluster_state?.[node] !== 'running').map(({name}) => name)
  return names.length === 0 || (await nodeSupports(client, 'vhostStates')) ? names : []
}
