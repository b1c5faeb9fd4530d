import {hasNeverHadLeader} from '../../client/api/queues/quorum_status.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {ignoreError, ToolError} from '../../lib/errors.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import {poll} from '../../lib/poll.ts'
import {replicaStartMs} from '../../model/queue_counts.ts'
import type {ResourceRef} from './counts.ts'

/** How long to wait for the Raft status of a queue. A running replica reports it at once. */
const responseTimeoutMs = 2000

/** What is wrong with a queue that `selectLeaderless` returns, in words that follow its name, without a full stop. */
export const leaderlessProblem =
  'has never elected a leader, so it accepts no messages. If its declaration was interrupted, delete it and declare it again'

/**
 * Selects the quorum queues that have never elected a leader. If a connection closes while it declares a queue, the broker
 * may start the replicas but no election. It lists such a queue as running and empty, and its clients hang (seen on 4.2.5).
 *
 * Sends one request per queue, and repeats it briefly for a queue without a leader, whose declaration may be in progress.
 * If a request fails, it stops and selects no queue, so that an unresponsive node delays the caller only once.
 */
export async function selectLeaderless<T extends ResourceRef>(
  client: HttpClient,
  queues: readonly T[],
): Promise<readonly T[]> {
  const sender = client.withResponseTimeout(Math.min(responseTimeoutMs, client.remainingMs / 4))
  let suspects = queues
  const check = async () => {
    const results = await mapConcurrently(suspects, ({vhost, name}) => hasNeverHadLeader(sender, vhost, name))
    suspects = suspects.filter((_, index) => results[index])
    return suspects
  }
  const timeoutMs = Math.min(replicaStartMs, client.remainingMs / 4)
  const polling = poll(check, {until: ({length}) => length === 0, intervalMs: 500, timeoutMs})
  return (await polling.catch(ignoreError(ToolError))) ?? []
}
