import * as channels from '../../client/api/channels.js'
import * as environment from '../../client/api/nodes/environment.js'
import type {HttpClient} from '../../client/http/client.js'
import {groupBy} from '../../lib/collections.js'
import type {QueueActivity} from '../../model/behaviour/clients.js'
import {countOf} from '../../model/queue_counts.js'
import type {QueueRecord, VhostState} from '../../model/vhost_state.js'
import * as clients from './clients.js'

/** These map hashes to queues by the order of their bindings, which the API does not report. */
const hashExchangeTypes = ['x-consistent-hash', 'x-modulus-hash']

/** The use of a queue, and the users of the clients that consume from it or may poll it. */
export type Activity = QueueActivity & {users: string[]}

/**
 * Fetches the activity of the queues of a virtual host, keyed by name: `GET /api/consumers/{vhost}`, `/api/connections`
 * and `/api/channels`. New clients appear within five seconds.
 *
 * @param state has all queues and routes
 * @throws StatisticsDisabled (69)
 */
export async function fetchActivity(client: HttpClient, state: VhostState): Promise<Map<string, Activity>> {
  const {vhost, rules} = state.facts
  const [receivers, connections, liveChannels] = await Promise.all([
    clients.listReceiversByQueue(client, vhost),
    clients.listConnections(client),
    channels.list(client, ['name', 'node', 'connection_details.name', 'global_prefetch_count']),
  ])
  const hashBindings = state.topology.bindings.filter(
    ({source, destination_type: type}) =>
      type === 'queue' && hashExchangeTypes.includes(state.routing.findExchange(source)?.type ?? ''),
  )
  const connectionsByName = new Map(connections.map((connection) => [connection.name, connection]))
  const globalQosConnections = new Set(clients.listWithGlobalPrefetch(rules.version, connections, liveChannels))
  const hashBindingsByQueue = groupBy(hashBindings, ({destination}) => destination)

  const toActivity = (queue: QueueRecord): Activity => {
    const listApplications = (isSelected: (receiver: clients.QueueClient) => boolean) => {
      const names = new Set(
        receivers
          .get(queue.name)
          ?.filter(isSelected)
          .map(({connection}) => connection),
      )
      return clients.groupByApplication([...names].flatMap((name) => connectionsByName.get(name) ?? []))
    }
    return {
      messages: countOf(queue),
      users: receivers.get(queue.name)?.map(({user}) => user) ?? [],
      clients: listApplications(() => true),
      globalQosClients: listApplications(
        ({consumer, connection}) => !!consumer && globalQosConnections.has(connection),
      ),
      exclusiveClients: listApplications(({consumer}) => consumer?.exclusive === true),
      pollingClients: listApplications(({consumer}) => !consumer),
      hashExchanges: [...new Set(hashBindingsByQueue.get(queue.name)?.map(({source}) => source))],
    }
  }
  return new Map(state.queues.map((queue) => [queue.name, toActivity(queue)]))
}

/**
 * Whether a quorum queue accepts declarations of a classic queue: `GET /api/config/effective`. False if the setting
 * cannot be read.
 */
export async function fetchHasRelaxedChecks(client: HttpClient): Promise<boolean> {
  return (await environment.findSetting(client, 'quorum_relaxed_checks_on_redeclaration')) === true
}
