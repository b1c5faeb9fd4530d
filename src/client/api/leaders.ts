import {setTimeout} from 'node:timers/promises'
import {byBytes} from '../../lib/byte_order.js'
import {MissingFromApi} from '../../lib/errors.js'
import type {HttpClient} from '../http/client.js'
import * as nodes from './nodes.js'
import * as overview from './overview.js'

interface Queue {
  type: string
  /** Only for classic queues. */
  node?: string
  leader?: string
  /** Only for mirrored classic queues. */
  slave_nodes?: string[]
}

/** The number of leaders on a node, by type of queue. */
export interface Load {
  node: string
  counts: Record<string, number>
}

const pollMs = 300
/** The work counts as finished when no leader has moved for this time. */
const stillMs = 2000

/**
 * Distributes the leaders of replicated queues evenly across the nodes. The API does not report when it has finished,
 * so this waits until the leaders are even or no longer move.
 *
 * @param type `all`, or a single type
 * @returns the nodes that have leaders, with a count for each type
 * @throws MissingFromApi (69) if queues of other types are replicated, because the API would move them too
 */
export async function rebalance(client: HttpClient, type: string): Promise<Load[]> {
  const types = await listTypes(client)
  let queues = await listReplicated(client, types)
  const others = type === 'all' ? [] : queues.filter((queue) => queue.type !== type)
  if (others.length > 0) {
    throw new MissingFromApi(
      `the management API can only rebalance all replicated queues at once, and not all of them are of type ${type}`,
      'use all',
    )
  }
  await client.post('/rebalance/queues', {})
  const running = (await nodes.list(client, ['name', 'running'])).filter((node) => node.running).length
  for (let moved = Date.now(); !isEven(queues, running) && Date.now() - moved < stillMs; ) {
    await setTimeout(pollMs)
    const now = await listReplicated(client, types)
    if (now.map(getLeader).join() !== queues.map(getLeader).join()) moved = Date.now()
    queues = now
  }
  return countLeaders(queues, types)
}

/** The types of queues whose leaders the release can move. */
export const listTypes = async (client: HttpClient): Promise<string[]> =>
  (await overview.majorRelease(client)) < 4 ? ['quorum', 'classic'] : ['quorum', 'stream']

/** Lists the queues that have a leader, in the same order each time. */
async function listReplicated(client: HttpClient, types: string[]): Promise<Queue[]> {
  const queues = await client.list<Queue>(
    '/queues',
    {columns: 'vhost,name,type,node,leader,slave_nodes'},
    {type: 'string', slave_nodes: 'list?'},
  )
  return queues.filter(
    (queue) =>
      types.includes(queue.type) && (queue.type !== 'classic' || queue.slave_nodes) && getLeader(queue) !== undefined,
  )
}

const getLeader = ({leader, node}: Queue) => leader ?? node

const isEven = (queues: Queue[], nodes: number) =>
  listLeaders(queues).every((node) => countOnNode(queues, node) <= Math.ceil(queues.length / nodes))

const listLeaders = (queues: Queue[]) => [...new Set(queues.map((queue) => getLeader(queue) ?? ''))].sort(byBytes)

const countOnNode = (queues: Queue[], node: string) => queues.filter((queue) => getLeader(queue) === node).length

function countLeaders(queues: Queue[], types: string[]): Load[] {
  return listLeaders(queues).map((node) => {
    const counts: Record<string, number> = {}
    for (const type of types) {
      const ofType = queues.filter((queue) => queue.type === type)
      counts[type] = countOnNode(ofType, node)
    }
    return {node, counts}
  })
}
