import * as nodes from '../client/api/nodes/index.js'
import {fetchPolicyRules} from '../client/api/policies/rules.js'
import {createRequest} from '../client/api/queues/listing.js'
import {noStatistics} from '../client/api/statistics.js'
import type {HttpClient} from '../client/http/client.js'
import {countBy} from '../lib/collections.js'
import {findUnknownPolicy, type PolicyRules, resolveEffectivePolicy} from '../model/effective_policy.js'
import type {Queue} from '../model/queue.js'

const locatorSettings = ['queue-leader-locator', 'queue-master-locator']

/**
 * Chooses the `node` of queue declarations. By default, the broker puts every queue that is declared over HTTP on the
 * serving node. Unlike `x-queue-leader-locator`, the field is not stored, so clients need not repeat it.
 *
 * @see https://www.rabbitmq.com/docs/clustering#replica-placement
 */
export class Placement {
  readonly #nodeNames: readonly string[]
  readonly #rules: PolicyRules | undefined
  readonly #vhostCounts
  readonly #clusterCounts

  private constructor(
    nodeNames: readonly string[],
    rules: PolicyRules | undefined,
    vhostCounts = new Map<string | undefined, number>(),
    clusterCounts = new Map<string | undefined, number>(),
  ) {
    this.#nodeNames = nodeNames
    this.#rules = rules
    this.#vhostCounts = vhostCounts
    this.#clusterCounts = clusterCounts
  }

  /**
   * Reads the nodes that are running and not drained (`GET /api/nodes`), and on a cluster the leaders that they have
   * (`GET /api/queues`) and the policies. Without the monitoring tag, the choice is left to the broker.
   *
   * @param isLeaving whether a queue of the virtual host is about to be deleted, so that its leader does not count
   */
  static async fetch(client: HttpClient, vhost: string, isLeaving = (_name: string) => false): Promise<Placement> {
    const states = (await nodes.listStates(client)) ?? []
    if (states.length < 2) return new Placement([], undefined)
    const nodeNames = states.filter(({running, being_drained}) => running && !being_drained).map(({name}) => name)
    const listed = await createRequest(client, '/queues')(['vhost', 'name', 'type', 'node'], noStatistics)
    const leaders = listed.filter(
      (queue) => queue.type !== 'classic' && !(queue.vhost === vhost && isLeaving(queue.name)),
    )
    const countByNode = (queues: Queue[]) => countBy(queues, ({node}) => node)
    const vhostCounts = countByNode(leaders.filter((queue) => queue.vhost === vhost))
    return new Placement(nodeNames, await fetchPolicyRules(client, vhost), vhostCounts, countByNode(leaders))
  }

  /**
   * Returns the node with the fewest leaders in the virtual host, or else in the cluster, and counts the new leader. A
   * classic queue stays on its previous node.
   *
   * @returns `undefined` if the broker is to choose, as for a queue whose arguments or policy have a locator
   */
  choose(queue: Pick<Queue, 'name' | 'type' | 'arguments'>, previousNode?: string): string | undefined {
    const target = {queue: queue.name, type: queue.type}
    if (!this.#rules || findUnknownPolicy(target, this.#rules)) return undefined
    const {definition} = resolveEffectivePolicy(target, this.#rules)
    if (locatorSettings.some((setting) => setting in definition || `x-${setting}` in queue.arguments)) return undefined
    if (queue.type === 'classic') return this.#nodeNames.find((name) => name === previousNode)
    const allCounts = [this.#vhostCounts, this.#clusterCounts]
    const compareLoad = (a: string, b: string) =>
      allCounts.reduce((order, counts) => order || (counts.get(a) ?? 0) - (counts.get(b) ?? 0), 0)
    const [node] = this.#nodeNames.toSorted(compareLoad)
    for (const counts of allCounts) counts.set(node, (counts.get(node) ?? 0) + 1)
    return node
  }
}
