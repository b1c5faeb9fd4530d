import {isTiedToClient} from '../../client/api/queues/request.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import {countOf} from '../../model/queue_counts.ts'
import type {QueueRecord} from '../../model/vhost_state.ts'
import {findOwnerConnection, listConnections} from './clients.ts'

/** Nearly every AMQP application has a temporary queue, as for replies, so one of those counts only with messages. */
export const isTemporarySubscription = (queue: QueueRecord): boolean =>
  isTiedToClient(queue) && (/^(mqtt|stomp)-subscription-/.test(queue.name) || countOf(queue) !== 0)

/**
 * Finds the users whose disconnection deletes each of the exclusive or auto-delete `queues`. An exclusive queue need not
 * have a consumer, and that of an MQTT subscription with QoS 0 has none from 3.12 on.
 *
 * @returns the users by queue name; `'unknown'` if the owner of an exclusive queue is not in the statistics yet
 */
export async function findHolders(
  client: HttpClient,
  vhost: string,
  queues: readonly QueueRecord[],
  getReceivers: (queue: string) => string[],
): Promise<Map<string, string[] | 'unknown'>> {
  const owned = queues.filter(({name, exclusive}) => exclusive && getReceivers(name).length === 0)
  const owners = await mapConcurrently(owned, ({name}) => findOwnerConnection(client, {vhost, name}))
  const connections = owners.some(Boolean) ? await listConnections(client, vhost) : []
  const usersByConnection = new Map<unknown, string[]>(connections.map(({name, user}) => [name, [user]]))
  return new Map([
    ...queues.map(({name}) => [name, getReceivers(name)] as const),
    ...owned.map(({name}, index) => [name, usersByConnection.get(owners[index]) ?? 'unknown'] as const),
  ])
}
