import type {HttpClient} from '../../client/http/client.ts'
import {countOf, describeOutage, isAvailable} from '../../model/queue_counts.ts'
import {findArrivalRisks} from '../../model/risks/arrivals.ts'
import {findChangeRisks} from '../../model/risks/changes.ts'
import {type Risk, toQueueRisks} from '../../model/risks/risk.ts'
import {type QueueRecord, unknownVolume, type VhostState} from '../../model/vhost_state.ts'
import {listReceiversByQueue, type QueueClient} from '../state/clients.ts'
import type {ResourceRef} from '../state/counts.ts'
import {loadWholeVhost} from '../state/load.ts'
import {isRmqctlObject} from '../temporary.ts'
import type {ClusterClients} from './sides.ts'

interface PairedQueue {
  /** The state of the queue's virtual host. Its consumer counts omit this cluster's own shovels. */
  state: VhostState
  /** Whether the queue may have messages, or has any consumer. */
  isUsed: boolean
  /** Why the queue's message count is unknown; `undefined` if it is known. */
  outage: string | undefined
  /** Whether the queue is down or has lost quorum. */
  isDown: boolean
  /** Whether the queue must have at most one active consumer: it has a single active consumer or an exclusive one. */
  hasSoleConsumer: boolean
}

/** A queue that exists on both clusters. */
export interface QueuePair extends ResourceRef {
  old: PairedQueue
  new: PairedQueue
}

/** Whether a migration can connect a queue by a shovel. */
export function isLinkable(queue: Pick<QueueRecord, 'name' | 'type' | 'auto_delete' | 'exclusive'>): boolean {
  if (queue.type === 'stream' || queue.auto_delete || queue.exclusive) return false
  return !queue.name.startsWith('amq.') && !isRmqctlObject(queue.name)
}

/** Lists the linkable queues that exist on both clusters. */
export async function listQueuePairs(clusters: ClusterClients, vhost: string): Promise<QueuePair[]> {
  const load = async (client: HttpClient) => {
    const [state, receivers] = await Promise.all([loadWholeVhost(client, vhost), listReceiversByQueue(client, vhost)])
    return toPairedQueues(state, receivers)
  }
  const [oldQueues, newQueues] = await Promise.all([load(clusters.old), load(clusters.new)])
  return [...oldQueues].flatMap(([name, oldQueue]) => {
    const newQueue = newQueues.get(name)
    return newQueue ? {vhost, name, old: oldQueue, new: newQueue} : []
  })
}

function toPairedQueues(loaded: VhostState, receivers: Map<string, QueueClient[]>): Map<string, PairedQueue> {
  const state = loaded.withConsumers((name) => receivers.get(name))
  const toPairedQueue = (queue: QueueRecord): PairedQueue => ({
    state,
    isUsed: countOf(queue) !== 0 || loaded.consumers(queue.name) !== 0,
    outage: countOf(queue) === 'unknown' ? describeOutage({...queue, vhost: state.facts.vhost}) : undefined,
    isDown: !isAvailable(queue),
    hasSoleConsumer:
      queue.arguments['x-single-active-consumer'] === true ||
      receivers.get(queue.name)?.some(({consumer}) => consumer?.exclusive) === true,
  })
  return new Map(state.queues.filter(isLinkable).map((queue) => [queue.name, toPairedQueue(queue)]))
}

/**
 * Whether a delay queue has `expires` and no consumers on the old cluster. It gets no shovel: publishers keep it alive
 * by redeclaring it only on their own cluster, so its copy would expire with the shovelled messages.
 */
export function isExpiringDelayQueue({name, old: {state}}: QueuePair): boolean {
  const retention = state.retention(name)
  return retention.isDelayQueue && Number.isFinite(retention.limit('expires')) && state.consumers(name) === 0
}

/**
 * Finds the risks of a queue's shovel, which requeues messages when it restarts, and while its target is full or down.
 */
export function findShovelRisks(source: VhostState, target: VhostState, name: string): Risk[] {
  const arrivals = findArrivalRisks(target, name, {...unknownVolume, ifRejected: 'retried'})
  const risks = arrivals.filter(({cause}) => cause === 'flooding')
  // The migration disables only the default limit.
  const configured = source.possibleRetentions(name).filter((each) => each.get('delivery-limit') !== undefined)
  const limit = Math.min(...configured.map((each) => each.limit('delivery-limit')))
  if (!Number.isFinite(limit) || source.deadLetterRoute(name)?.queues.some(source.isLongLived)) return risks
  const detail = `has no dead-letter queue on the other cluster, which may drop requeued messages at delivery-limit ${limit}`
  return [...risks, ...toQueueRisks(source, name, [{cause: 'requeue', detail}])]
}

/**
 * Finds the risks to a queue once its shovel sends messages from the cluster of `source` to that of `target`.
 *
 * @param isGradual whether the consumers on `source` keep running, so that `target` may not get one soon
 */
export function findSwitchRisks(source: VhostState, target: VhostState, name: string, isGradual: boolean): Risk[] {
  const losesConsumers = source.consumers(name) !== 0 && target.consumers(name) === 0
  const arrivals = losesConsumers ? findArrivalRisks(target, name, {...unknownVolume, mustFit: true}) : []
  return [
    ...findChangeRisks(source, target, name),
    // Until the switch, the shovel's consumer keeps the target from expiring.
    ...arrivals.filter(({cause}) => isGradual || cause === 'expires'),
    ...findShovelRisks(source, target, name),
  ]
}
