import {listNamedVhosts} from '../../client/api/lookup.ts'
import * as messages from '../../client/api/messages/index.ts'
import * as queues from '../../client/api/queues/index.ts'
import {hasStatistics} from '../../client/api/statistics.ts'
import {ignoreNotFound} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {writeIf} from '../../client/http/revalidation.ts'
import {HttpError, TimedOut, ToolError} from '../../lib/errors.ts'
import {isDefined, poll} from '../../lib/poll.ts'
import {QueueUnavailable} from '../../model/queue_counts.ts'
import type {ResourceRef} from './counts.ts'

/** A request to declare or delete a queue, which may have been interrupted. */
export type PendingRequest = {
  action: 'create' | 'delete'
  queue: string
}

/** The time, in seconds, within which a working queue responds and has emitted statistics. */
export const probeTimeout = 10

/**
 * Deletes a quorum queue that a killed rmqctl left half declared or half deleted. If the HTTP client disconnects before
 * the response, the broker abandons the operation: the queue is listed, but accepts no messages and never responds
 * (3.10.8 to 4.3.6). Does nothing if the queue works, does not exist or is of another type.
 *
 * @throws ToolError (69) if the queue does not respond, and either may contain messages or has a member that is down
 */
export async function removeOrphanedQueue(client: HttpClient, vhost: string, request: PendingRequest): Promise<void> {
  const remove = (guarded: HttpClient) => ignoreNotFound(queues.remove(guarded, vhost, request.queue, []))
  await writeIf(client, () => isOrphaned(client, vhost, request), remove)
}

async function isOrphaned(client: HttpClient, vhost: string, {action, queue: name}: PendingRequest): Promise<boolean> {
  const find = () => ignoreNotFound(queues.get(client, vhost, name, ['type', 'members', 'open_files']))
  // Message counts prove nothing: they may belong to an earlier queue of the same name.
  const hasReportedStats = async () => (await find())?.open_files !== undefined
  const queue = await find()
  if (queue?.type !== 'quorum') return false
  const probeResult = await probeQueue(client, {vhost, name})
  if (probeResult === 'works') return false
  // Clients may have published to the queue since, and it may be unresponsive only because the broker is busy.
  const isEmpty =
    (probeResult === 'dead' && action === 'delete') || ((await hasStatistics(client)) && !(await hasReportedStats()))
  if (!isEmpty)
    throw new ToolError(
      `the queue '${name}' does not respond: if this persists and it has no messages, delete it.`,
      'unavailable',
    )
  await assertMembersRunning(client, {vhost, name}, queue.members)
  return true
}

/** A queue that has lost quorum is as unresponsive as a half-declared one, but may contain messages. */
async function assertMembersRunning(client: HttpClient, {vhost, name}: ResourceRef, members: string[] = []) {
  const [liveVhost] = await listNamedVhosts(client, [vhost], ['cluster_state'])
  const states = liveVhost?.cluster_state
  const downMembers = members.filter((member) => states?.[member] !== 'running')
  if (downMembers.length > 0)
    throw new ToolError(`the queue '${name}' cannot be checked while ${downMembers.join(', ')} is down.`, 'unavailable')
}

async function reportsMessages(client: HttpClient, {vhost, name}: ResourceRef): Promise<boolean> {
  const queue = await queues.find(client, vhost, name, ['type', 'open_files', 'messages'])
  return queue?.open_files !== undefined && Boolean(queue.messages)
}

/** How a queue reacts to a get: it responds, its process is gone (`dead`), or it does not respond in time (`silent`). */
type ProbeResult = 'works' | 'dead' | 'silent'

/** Tests whether a queue responds, by getting and requeueing one message. This counts toward that message's delivery limit. */
async function probeQueue(client: HttpClient, queue: ResourceRef): Promise<ProbeResult> {
  const probeClient = client.withTimeout(probeTimeout)
  const probe = async () => {
    try {
      await messages.get(probeClient, queue, {count: 1, ackMode: 'keep', truncate: 1})
      return 'works'
    } catch (error) {
      return interpretProbeError(client, queue, error)
    }
  }
  return (await poll(probe, {until: isDefined, intervalMs: 500})) ?? 'silent'
}

/** Returns `undefined` if the get must be repeated. */
async function interpretProbeError(
  client: HttpClient,
  queue: ResourceRef,
  error: unknown,
): Promise<ProbeResult | undefined> {
  if (error instanceof TimedOut || error instanceof QueueUnavailable) return 'silent'
  // Each further probe would count toward the delivery limit of a message that the API cannot return.
  if (error instanceof messages.UnreadableMessages && (await reportsMessages(client, queue))) return 'works'
  const response = [error, (error as Error).cause].find((each) => each instanceof HttpError)
  if (response?.brokerCause === 'processNotFound') return 'dead'
  // The broker returns internal errors while the queue process is terminating.
  if (response?.status === 500 || response?.brokerCause === 'internalError') return undefined
  // For example, a queue with single active consumer rejects the get.
  if (response?.status === 400) return 'works'
  if (await queues.exists(client, queue.vhost, queue.name)) throw error
  return 'dead'
}
