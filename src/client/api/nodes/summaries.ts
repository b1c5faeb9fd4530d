import {onStatus} from '../../../lib/errors.ts'
import type {HttpClient} from '../../http/client.ts'
import * as health from '../health.ts'
import * as overview from '../overview.ts'
import * as nodes from './index.ts'

/** The condition of a cluster member. A field is absent or `undefined` if it is unknown. */
export interface NodeSummary {
  name: string
  /** A node is `down` if the serving node cannot reach it, or if RabbitMQ is stopped on it. */
  state: 'running' | 'down'
  version?: string | undefined
  maintenance?: boolean | undefined
  alarms?: nodes.NodeAlarm['resource'][] | undefined
  /** The time since the start of the Erlang runtime, in seconds. */
  uptime?: number | undefined
}

const liveFields = ['name', 'running', 'being_drained']
const statisticsFields = ['applications.name', 'applications.version', 'mem_alarm', 'disk_free_alarm', 'uptime']

/**
 * Lists all cluster members: `GET /api/nodes`, `GET /api/overview` and `GET /api/health/checks/alarms`.
 *
 * @throws HttpError (77) unless the user has the monitoring tag
 */
export async function list(client: HttpClient): Promise<NodeSummary[]> {
  const [{node: servingNode, rabbitmq_version: servingVersion}, listed] = await Promise.all([
    overview.get(client),
    // The API responds with 500 if the statistics database of a node has stopped.
    nodes
      .list(client, [...liveFields, ...statisticsFields])
      .catch(onStatus([500], () => nodes.list(client, liveFields))),
  ])
  const members = await health.withAlarms(client, listed)
  return members.map((node) => {
    const {name, applications, uptime} = node
    // The API may still have the last statistics of a node that is down.
    if (!node.running) return {name, state: 'down'}
    const isServing = name === servingNode
    const reportsAlarms = node.mem_alarm !== undefined && node.disk_free_alarm !== undefined
    return {
      name,
      state: 'running',
      version: isServing ? servingVersion : applications?.find((each) => each.name === 'rabbit')?.version,
      // A node under maintenance does not serve the API.
      maintenance: node.being_drained ?? (isServing ? false : undefined),
      alarms: reportsAlarms ? nodes.toAlarms(node).map(({resource}) => resource) : undefined,
      uptime: uptime === undefined ? undefined : Math.floor(uptime / 1000),
    }
  })
}
