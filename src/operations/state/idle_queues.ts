// A quorum queue refreshes its counts once per tick, and the broker cannot delete one conditionally. However, every publish,
// get, acknowledgement, new consumer and policy extends its Raft log. A count is therefore exact if the log has stood still
// from one tick before it was read until it is used (seen on 3.13.7, 4.2.5 and 4.3.6).
import * as queues from '../../client/api/queues/index.ts'
import {findLogPosition} from '../../client/api/queues/quorum_status.ts'
import {QueueNotFound} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {writeIf} from '../../client/http/revalidation.ts'
import {clock} from '../../lib/clock.ts'
import {maxOf} from '../../lib/numbers.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import {keyOf} from '../../model/topology.ts'
import {awaitQuorumTick, type ResourceRef} from './counts.ts'

/** A period in which the Raft log of a quorum queue has not changed. */
export interface IdlePeriod {
  readonly queue: ResourceRef
  readonly position: string
  /** When the Raft log was first seen at this position, as returned by `clock.now()`. */
  readonly since: number
  /** Set once the queue has reported 0 messages in a count that was refreshed during this period, which proves it empty. */
  isEmpty?: boolean
}

/** The latest `IdlePeriod` of each observed quorum queue, by `keyOf`. A plan and its execution share one map. */
export type IdlePeriods = Map<string, IdlePeriod | undefined>

const isUnchanged = (log: Awaited<ReturnType<typeof findLogPosition>>, period: IdlePeriod | undefined) =>
  log?.isApplied === true && log.position === period?.position

async function observeQueue(client: HttpClient, queue: ResourceRef, known: IdlePeriods) {
  const log = await findLogPosition(client, queue.vhost, queue.name)
  const key = keyOf(queue)
  if (!isUnchanged(log, known.get(key))) known.set(key, log && {queue, position: log.position, since: clock.now()})
  return known.get(key)
}

/**
 * Reads the Raft log positions of quorum queues, and returns for each the period in which its log has been unchanged. If a
 * log has not moved, that is the period that `known` already has, so that `awaitExactCounts` need not wait again for the
 * queue to refresh its message count. New periods are added to `known`. Queues whose log cannot be read are omitted.
 */
export const observeQueues = async (client: HttpClient, refs: readonly ResourceRef[], known: IdlePeriods = new Map()) =>
  (await mapConcurrently(refs, (queue) => observeQueue(client, queue, known))).flatMap((period) => period ?? [])

/**
 * Waits for a tick after the idle periods began. The counts are then exact while the Raft logs stay unchanged.
 *
 * @param lagMs an additional wait, for callers that also read the statistics, which lag further
 * @throws ToolError (75) if the timeout would expire first
 */
export async function awaitExactCounts(client: HttpClient, periods: readonly IdlePeriod[], lagMs = 0): Promise<void> {
  if (periods.length > 0) await awaitQuorumTick(client, maxOf(periods.map(({since}) => since)) + lagMs)
}

/** Whether the Raft log of a queue is unchanged since its idle period began. */
const isStillIdle = async (client: HttpClient, period: IdlePeriod): Promise<boolean> =>
  isUnchanged(await findLogPosition(client, period.queue.vhost, period.queue.name), period)

/**
 * Deletes or purges a quorum queue if it is still idle, and returns whether it did. A message that arrives between the
 * reading of the log and `write` is lost. `write` must use the client that it is given.
 *
 * @throws QueueNotFound (64) if the queue has been deleted meanwhile
 */
export async function writeIfIdle(
  client: HttpClient,
  period: IdlePeriod,
  write: (client: HttpClient) => Promise<unknown>,
): Promise<boolean> {
  const {vhost, name} = period.queue
  if (await writeIf(client, () => isStillIdle(client, period), write)) return true
  if (await queues.exists(client, vhost, name)) return false
  throw new QueueNotFound(name)
}
