import type {HttpClient} from '../../client/http/client.ts'
import {clock} from '../../lib/clock.ts'
import {ignoreError, ToolError} from '../../lib/errors.ts'
import {poll} from '../../lib/poll.ts'
import {hasNoReplica, replicaStartMs} from '../../model/queue_counts.ts'
import {keyOf} from '../../model/topology.ts'
import type {QueueSnapshot} from './history.ts'

/**
 * Lists queues, and rechecks those without a running replica for up to two seconds, as the timeout allows. A healthy
 * quorum queue looks like that while it is being declared or deleted (seen on 4.2.5). A rechecked queue has its latest
 * state, or is omitted if it has been deleted. If a later listing fails, the previous one stands.
 */
export async function listSettledQueues(
  client: Pick<HttpClient, 'remainingMs'>,
  list: () => Promise<QueueSnapshot[]>,
): Promise<QueueSnapshot[]> {
  const startedAt = clock.now()
  let queues = await list()
  const spareMs = client.remainingMs / 4 - (clock.now() - startedAt)
  if (spareMs <= 0) return queues
  const recheck = async () => {
    const latest = new Map((await list()).map((queue) => [keyOf(queue), queue]))
    queues = queues.flatMap((queue) => (hasNoReplica(queue) ? (latest.get(keyOf(queue)) ?? []) : queue))
    return queues
  }
  await poll(recheck, {
    initial: queues,
    until: (listed) => !listed.some(hasNoReplica),
    intervalMs: 500,
    timeoutMs: Math.min(replicaStartMs, spareMs),
  }).catch(ignoreError(ToolError))
  return queues
}
