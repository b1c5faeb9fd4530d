import * as nodes from '../client/api/nodes/index.ts'
import {fetchPolicyRules} from '../client/api/policies/rules.ts'
import {createRequest} from '../client/api/queues/request.ts'
import {noStatistics} from '../client/api/statistics.ts'
import type {HttpClient} from '../client/http/client.ts'
import {countBy} from '../lib/collections.ts'
import {findUnknownPolicy, resolveEffectivePolicy} from '../model/effective_policy.ts'
import type {Queue} from '../model/queue.ts'

const locatorSettings = ['queue-leader-locator', 'queue-master-locator']

/**
 * Chooses the `node` of a queue declaration: the one with the fewest leaders in the virtual host, with ties broken by
 * the leaders in the whole cluster. Later calls count the queues placed by earlier ones. Classic queues are not spread
 * or counted: they stay on `previousNode` if it is in service, and otherwise the broker chooses.
 *
 * By default, the broker puts every queue that is declared over HTTP on the node that serves the request. Unlike
 * `x-queue-leader-locator`, `node` is not stored, so clients need not repeat it.
 *
 * @returns `undefined` if the broker is to choose, as for a queue whose arguments or policy have a locator
 * @see https://www.rabbitmq.com/docs/clustering#replica-placement
 */
type NodeChooser = (queue: Pick<Queue, 'name' | 'type' | 'arguments'>, previousNode?: string) => string | undefined

/**
 * Returns a function that chooses the node for each new queue, so that leaders are spread evenly. It reads the nodes in
 * service (`GET /api/nodes`), the current leaders (`GET /api/queues`) and the policies. On a single node, or if the user
 * lacks the monitoring tag, the choice is left to the broker.
 *
 * @param isLeaving whether a queue of the virtual host is about to be deleted, so that its leader does not count
 */
export async function fetchNodeChooser(
  client: HttpClient,
  vhost: string,
  isLeaving = (_name: string) => false,
): Promise<NodeChooser> {
  const states = (await nodes.listStates(client)) ?? []
  if (states.length < 2) return () => undefined
  const nodeNames = states.filter(({running, being_drained}) => running && !being_drained).map(({name}) => name)
  const listed = await createRequest(client, '/queues')(['vhost', 'name', 'type', 'node'], noStatistics)
  const leaders = listed.filter(
    (queue) => queue.type !== 'classic' && !(queue.vhost === vhost && isLeaving(queue.name)),
  )
  const countByNode = (queues: Queue[]) => countBy(queues, ({node}) => node)
  const allCounts = [leaders.filter((queue) => queue.vhost === vhost), leaders].map(countByNode)
  const rules = await fetchPolicyRules(client, vhost)
  return (queue, previousNode) => {
    const target = {queue: queue.name, type: queue.type}
    if (findUnknownPolicy(target, rules)) return undefined
    const {definition} = resolveEffectivePolicy(target, rules)
    if (locatorSettings.some((setting) => setting in definition || `x-${setting}` in queue.arguments)) return undefined
    if (queue.type === 'classic') return nodeNames.find((name) => name === previousNode)
    const compareLoad = (a: string, b: string) =>
      allCounts.reduce((order, counts) => order || (counts.get(a) ?? 0) - (counts.get(b) ?? 0), 0)
    const [node] = nodeNames.toSorted(compareLoad)
    for (const counts of allCounts) counts.set(node, (counts.get(node) ?? 0) + 1)
    return node
  }
}
