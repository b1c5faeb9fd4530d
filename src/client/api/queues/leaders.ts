import {compareBytes} from '../../../lib/byte_order.ts'
import {countBy, groupBy, groupValues} from '../../../lib/collections.ts'
import {MissingFromApi} from '../../../lib/errors.ts'
import {poll} from '../../../lib/poll.ts'
import type {Queue} from '../../../model/queue.ts'
import type {HttpClient} from '../../http/client.ts'
import * as nodes from '../nodes/index.ts'
import {noStatistics} from '../statistics.ts'
import {nodeSupports} from '../versions.ts'

/** The number of leaders on a node, by queue type. */
export interface LeaderCounts {
  node: string
  counts: Record<string, number>
}

const pollIntervalMs = 300
/** Rebalancing counts as finished once no queue leader has moved for this long. */
const settleTimeMs = 2000

/**
 * Rebalances the leaders of replicated queues across the nodes: `POST /api/rebalance/queues`. The API does not report
 * completion, so this polls `GET /api/queues` until the leaders are balanced or stop moving.
 *
 * @param type `all`, or a single queue type
 * @returns the nodes that host leaders, with a count for each type
 * @throws MissingFromApi (69) if `type` is a single type, and the API would move replicated queues of another type too
 */
export async function rebalance(client: HttpClient, type: string): Promise<LeaderCounts[]> {
  const types = await listTypes(client)
  let queues = await listReplicated(client, types)
  const otherTypeQueues = type === 'all' ? [] : queues.filter((queue) => queue.type !== type)
  if (otherTypeQueues.length > 0) {
    throw new MissingFromApi(
      `the management API can only rebalance all replicated queues at once, and not all of them are of type ${type}`,
      'use all',
    )
  }
  await client.post('/rebalance/queues', {})
  const runningNodeCount = (await nodes.listRunning(client)).length
  const refresh = async (resetTimeout: () => void) => {
    const latest = await listReplicated(client, types)
    if (latest.map(getLeader).join() !== queues.map(getLeader).join()) resetTimeout()
    queues = latest
    return latest
  }
  const until = () => isBalanced(queues, runningNodeCount)
  const settled = await poll(refresh, {initial: queues, until, intervalMs: pollIntervalMs, timeoutMs: settleTimeMs})
  return countLeaders(settled, types)
}

/** Lists the queue types that the broker can rebalance, based on its version: `GET /api/overview`. */
export const listTypes = async (client: HttpClient): Promise<string[]> =>
  (await nodeSupports(client, 'mirroring')) ? ['quorum', 'classic'] : ['quorum', 'stream']

async function listReplicated(client: HttpClient, types: string[]): Promise<Queue[]> {
  const columns = 'vhost,name,type,node,leader,slave_nodes'
  const queues = await client.list<Queue>('/queues', {columns, ...noStatistics}, {type: 'string', slave_nodes: 'list?'})
  return queues.filter(
    (queue) =>
      types.includes(queue.type) && (queue.type !== 'classic' || queue.slave_nodes) && getLeader(queue) !== undefined,
  )
}

const getLeader = ({leader, node}: Queue) => leader ?? node

const isBalanced = (queues: Queue[], nodeCount: number) =>
  groupValues(queues, getLeader).every(({length}) => length <= Math.ceil(queues.length / nodeCount))

function countLeaders(queues: Queue[], types: string[]): LeaderCounts[] {
  const leaders = [...groupBy(queues, getLeader)].map(([node = '', group]) => {
    const counts = countBy(group, ({type}) => type)
    return {node, counts: Object.fromEntries(types.map((type) => [type, counts.get(type) ?? 0]))}
  })
  return leaders.sort((a, b) => compareBytes(a.node, b.node))
}
