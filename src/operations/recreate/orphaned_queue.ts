import {setTimeout} from 'node:timers/promises'
import {ifThere} from '../../client/api/broker_errors.js'
import * as messages from '../../client/api/messages.js'
import {hasStatistics} from '../../client/api/new_queues.js'
import {QueueUnavailable} from '../../client/api/queue_counts.js'
import * as queues from '../../client/api/queues.js'
import * as vhosts from '../../client/api/vhosts.js'
import type {HttpClient} from '../../client/http/client.js'
import {HttpError, TimedOut, ToolError} from '../../lib/errors.js'
import type {Place} from '../messages/move/counts.js'
import type {Pending} from './item.js'

/** A queue that works answers sooner, and has reported to the statistics. In seconds. */
const patience = 10

/**
 * Deletes what a killed program has left of a quorum queue. If it waited for the answer to a declaration or a deletion, the
 * broker has stopped in the middle: the queue is listed, but takes no messages and never answers (3.10.8 to 4.3.6).
 *
 * @throws ToolError (69) if the queue does not answer, and may have messages
 */
export async function removeRemains(client: HttpClient, vhost: string, {action, queue: name}: Pending): Promise<void> {
  const find = () => ifThere(queues.get(client, vhost, name, ['type', 'members', 'open_files']))
  // The numbers of messages tell nothing: they may be those of an earlier queue with this name.
  const hasReported = async () => (await find())?.open_files !== undefined
  const queue = await find()
  if (queue?.type !== 'quorum') return
  const sign = await ask(client, {vhost, name})
  if (sign === 'works') return
  // Clients may have filled the queue since, and it can be silent because the broker is busy.
  const isEmpty = (sign === 'dead' && action === 'delete') || ((await hasStatistics(client)) && !(await hasReported()))
  if (!isEmpty)
    throw new ToolError(
      `the queue '${name}' does not answer: if that lasts and it has no messages, delete it.`,
      'unavailable',
    )
  await assertMembersRun(client, {vhost, name}, queue.members)
  await ifThere(queues.remove(client, vhost, name, []))
}

/** A queue that has lost quorum is silent too, and has no statistics either. It may hold messages. */
async function assertMembersRun(
  client: HttpClient,
  {vhost, name}: Place,
  members: readonly string[] = [],
): Promise<void> {
  const states = (await vhosts.list(client, ['name', 'cluster_state'])).find(
    (each) => each.name === vhost,
  )?.cluster_state
  const down = members.filter((member) => states?.[member] !== 'running')
  if (down.length > 0)
    throw new ToolError(`the queue '${name}' cannot be checked while ${down.join(', ')} is down.`, 'unavailable')
}

/** Tries to read a queue. If it has messages, that counts as a delivery of the first one. */
async function ask(client: HttpClient, place: Place): Promise<'works' | 'dead' | 'silent'> {
  for (const brief = client.within(patience); ; await setTimeout(500))
    try {
      await messages.get(brief, place, {count: 1, fate: 'keep', truncate: 1})
      return 'works'
    } catch (error) {
      if (error instanceof TimedOut || error instanceof QueueUnavailable) return 'silent'
      if (/noproc/.test(String(error))) return 'dead'
      // The broker has internal errors while the process of a queue ends.
      if (HttpError.is(error, 500) || /: 541 /.test(String(error))) continue
      // A queue with a single active consumer refuses, for example.
      if (error instanceof ToolError && HttpError.is(error.cause, 400)) return 'works'
      if (await queues.exists(client, place.vhost, place.name)) throw error
      return 'dead'
    }
}
