import {fetchRouting} from '../../../client/api/bindings/topology.js'
import * as queues from '../../../client/api/queues/index.js'
import {listUnavailable} from '../../../client/api/queues/unavailable.js'
import type {HttpClient} from '../../../client/http/client.js'
import {QueueUnavailable} from '../../../model/queue_counts.js'
import type {ResourceRef} from '../../state/counts.js'
import {fetchQueueLimits, findDeadLetterQueues, type QueueLimits} from './capacity.js'

/** The queues that dead letters may come from. */
export interface DeadLetterOrigins {
  queues: readonly QueueLimits[]
  /** Those that currently dead-letter to the source. The others may have done so before a change of topology. */
  directQueues: readonly QueueLimits[]
  /**
   * Maps the queue in which a message was first dead-lettered to the queue to return it to. The two can differ: after a
   * delay queue comes the queue that rejected the message. There is no entry if several queues qualify.
   */
  byFirstDeathQueue: ReadonlyMap<string, string>
}

const fields = ['name', 'type', 'exclusive', 'arguments']

/**
 * Finds the available, non-exclusive queues that have a dead-letter exchange, other than the source queue.
 *
 * @throws QueueUnavailable (69) if a queue that dead-letters to the source is unavailable
 */
export async function fetchDeadLetterOrigins(client: HttpClient, sourceQueue: ResourceRef): Promise<DeadLetterOrigins> {
  const {vhost, name: source} = sourceQueue
  const [allQueues, routing, unavailable] = await Promise.all([
    queues.list(client, vhost, fields),
    fetchRouting(client, vhost),
    listUnavailable(client, vhost),
  ])
  const candidates = allQueues.filter(({name, exclusive}) => name !== source && !exclusive)
  const limits = await fetchQueueLimits(client, vhost, candidates)
  const origins = limits.filter(({retention}) => retention.get('dead-letter-exchange') !== undefined)
  const deadLetterTargets = new Map(origins.map((queue) => [queue.name, findDeadLetterQueues(queue, routing)]))
  const unavailableOrigin = unavailable.find(({name}) => deadLetterTargets.get(name)?.has(source))
  if (unavailableOrigin) throw new QueueUnavailable(unavailableOrigin)
  const isAvailable = (name: string) => !unavailable.some((queue) => queue.name === name)
  const byFirstDeathQueue = origins.flatMap(({name}): [string, string][] => {
    const lastHops = [...findReachableQueues(name, deadLetterTargets)].filter((queueName) =>
      deadLetterTargets.get(queueName)?.has(source),
    )
    return lastHops.length > 1 ? [] : [[name, lastHops[0] ?? name]]
  })
  return {
    queues: origins.filter(({name}) => isAvailable(name)),
    directQueues: origins.filter(({name}) => deadLetterTargets.get(name)?.has(source)),
    byFirstDeathQueue: new Map(byFirstDeathQueue.filter(([, target]) => isAvailable(target))),
  }
}

/** Returns a queue and all queues that its dead letters can reach, transitively. */
function findReachableQueues(name: string, deadLetterTargets: ReadonlyMap<string, ReadonlySet<string>>): Set<string> {
  const reachable = new Set([name])
  for (const queueName of reachable) for (const target of deadLetterTargets.get(queueName) ?? []) reachable.add(target)
  return reachable
}
