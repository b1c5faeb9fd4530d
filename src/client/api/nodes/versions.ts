import type {HttpClient} from '../../http/client.ts'
import {assertStatistics} from '../statistics.ts'
import * as nodes from './index.ts'

export interface NodeVersion {
  name: string
  running: boolean
  /** The RabbitMQ version, such as `4.2.5`; `undefined` if the node is down or has no statistics. */
  version: string | undefined
}

/**
 * Lists the RabbitMQ version of each cluster member, from the application `rabbit` in `GET /api/nodes`. The field
 * `rabbitmq_version` is absent for nodes of 3.13.7, and `/api/overview` describes only the serving node.
 *
 * @throws HttpError (77) unless the user has the monitoring tag
 */
export async function list(client: HttpClient): Promise<NodeVersion[]> {
  const members = await nodes.list(client, ['name', 'running', 'applications.name', 'applications.version'])
  return members.map(({name, running, applications}) => ({
    name,
    running,
    version: running ? applications?.find((application) => application.name === 'rabbit')?.version : undefined,
  }))
}

/**
 * Like `list` (`GET /api/nodes`), but throws if a version is unknown because statistics are disabled.
 *
 * @throws StatisticsDisabled (69) only if there are several nodes, and all are running
 */
export async function listRequired(client: HttpClient): Promise<NodeVersion[]> {
  const members = await list(client)
  const isAllRunning = members.every(({running}) => running)
  if (members.length > 1 && isAllRunning && members.some(({version}) => version === undefined))
    await assertStatistics(client, 'the versions of other nodes')
  return members
}

/** Returns, as a clause, why the nodes are not known to run the same version, or `undefined` if they are. */
export function findMismatch(members: readonly NodeVersion[]): string | undefined {
  if (members.length === 0) return 'the management API lists no nodes'
  const downNode = members.find(({running}) => !running)
  if (downNode) return `node ${downNode.name} is down`
  if (members.length === 1) return undefined
  const unreportedNode = members.find(({version}) => version === undefined)
  if (unreportedNode) return `node ${unreportedNode.name} reports no version in its statistics`
  if (new Set(members.map(({version}) => version)).size === 1) return undefined
  return `versions are mixed (${members.map(({name, version}) => `${version} on ${name}`).join(', ')})`
}
