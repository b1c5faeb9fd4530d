import type {HttpClient} from '../../../client/http/client.js'
import {ignoreError, ToolError} from '../../../lib/errors.js'
import {pluralize} from '../../../lib/text.js'
import {
  countStaged,
  type Staging,
  type StagingQueue,
  type Transfer,
  type TransferTarget,
  toQueueTarget,
  transferStaged,
} from './staging_queues.js'

/** Whether the destination is an exchange that no longer routes all the staged messages to a queue. */
export const hasLostRoute = async ({stillRoutes}: TransferTarget) => stillRoutes !== undefined && !(await stillRoutes())

/**
 * Recovers messages if the destination exchange lost a binding during their delivery, and so may have dropped them as
 * unroutable. It moves their backups from the queue `copies` into the staging queue. `StagedRoute.close` later returns them
 * to the source queue.
 *
 * @param keepQueue called with the name of `copies` if that queue still holds backups, and so must not be deleted
 * @throws ToolError (3) if the exchange may have dropped messages
 */
export async function restageIfUnrouted(
  client: HttpClient,
  staging: Staging,
  {from, to, copies, count}: Transfer & {copies?: StagingQueue | undefined},
  {signal, keepQueue}: {signal: AbortSignal; keepQueue: (name: string) => void},
): Promise<void> {
  if (!copies || !(await hasLostRoute(to))) return
  if ((await countStaged(client, from).catch(ignoreError(ToolError))) === count) return
  const source = staging.source.name
  const summary = `its routes changed during the delivery of ${pluralize(count, 'message')}`
  const restaging = {from: copies, to: toQueueTarget(from), count}
  const result = await transferStaged(client, staging, restaging, {signal}).catch(ignoreError(ToolError))
  if (result?.remaining === 0 && !result.wasDisrupted)
    throw new ToolError(`${summary}. These return to '${source}', although some may have arrived.`, 'partial')
  keepQueue(copies.name)
  const command = client.formatCommand(['move_messages', '-p', copies.vhost, copies.name, source])
  throw new ToolError(
    `${summary}, and their copies could not be returned. The next move out of '${source}' deletes the copies, so first run ${command}`,
    'partial',
  )
}
