import {poll} from '../../lib/poll.js'
import {hasNoReplica, replicaStartMs} from '../../model/queue_counts.js'
import {keyOf} from '../../model/topology.js'
import type {QueueSnapshot} from './history.js'

/**
 * Lists queues, and checks those without a running replica again for up to two seconds. A healthy quorum queue looks like
 * that while it is being declared or deleted (seen on 4.2.5).
 *
 * @returns the queues of the first listing. A rechecked queue has its latest state, or is omitted if it has been deleted.
 */
export async function listSettledQueues(list: () => Promise<QueueSnapshot[]>): Promise<QueueSnapshot[]> {
  let queues = await list()
  const recheck = async () => {
    const latest = new Map((await list()).map((queue) => [keyOf(queue), queue]))
    queues = queues.flatMap((queue) => (hasNoReplica(queue) ? (latest.get(keyOf(queue)) ?? []) : queue))
    return queues
  }
  return poll(recheck, {
    initial: queues,
    until: (listed) => !listed.some(hasNoReplica),
    intervalMs: 500,
    timeoutMs: replicaStartMs,
  })
}
