import * as bindings from '../../client/api/bindings.js'
import * as channels from '../../client/api/channels.js'
import type {ClientApplication} from '../../client/api/clients.js'
import * as clients from '../../client/api/clients.js'
import * as exchanges from '../../client/api/exchanges.js'
import * as overview from '../../client/api/overview.js'
import type {Queue} from '../../client/api/queue.js'
import {type Count, countOf} from '../../client/api/queue_counts.js'
import * as queues from '../../client/api/queues.js'
import type {HttpClient} from '../../client/http/client.js'
import {groupBy} from '../../lib/collections.js'
/** What the API shows about the use of a queue. */
export interface QueueActivity {
  messages: Count
  /** The applications that consume from it or may poll it. */
  clients: ClientApplication[]
  /** Those whose consumers may use global QoS: see `listWithGlobalPrefetch`. */
  globalQosClients: ClientApplication[]
  /** Those with an exclusive consumer. */
  exclusiveClients: ClientApplication[]
  /** Those that may poll it. */
  pollingClients: ClientApplication[]
  /** The exchanges that route to it by a hash of the message. */
  hashExchanges: string[]
}

/** These map hashes to queues by the order of their bindings, which the API does not report. */
const hashExchangeTypes = ['x-consistent-hash', 'x-modulus-hash']

/**
 * Fetches the activity of the queues of a virtual host, keyed by name: `GET /api/queues/{vhost}`, `/api/consumers/{vhost}`,
 * `/api/connections`, `/api/channels`, and the bindings of hash exchanges. New clients appear within five seconds.
 *
 * @throws StatisticsDisabled (69)
 */
export async function fetchActivity(client: HttpClient, vhost: string): Promise<Map<string, QueueActivity>> {
  const [{rabbitmq_version: version}, liveQueues, receivers, connections, liveChannels, hashBindings] =
    await Promise.all([
      overview.get(client),
      queues.listWithCounts(client, vhost),
      clients.listReceiversByQueue(client, vhost),
      clients.listConnections(client),
      channels.list(client, ['name', 'node', 'connection_details.name', 'global_prefetch_count']),
      listHashBindings(client, vhost),
    ])
  const connectionsByName = new Map(connections.map((connection) => [connection.name, connection]))
  const globalQosConnections = new Set(clients.listWithGlobalPrefetch(version, connections, liveChannels))
  const hashBindingsByQueue = groupBy(hashBindings, ({destination}) => destination)

  const toActivity = (queue: Queue): QueueActivity => {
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
      clients: listApplications(() => true),
      globalQosClients: listApplications(
        ({consumer, connection}) => !!consumer && globalQosConnections.has(connection),
      ),
      exclusiveClients: listApplications(({consumer}) => consumer?.exclusive === true),
      pollingClients: listApplications(({consumer}) => !consumer),
      hashExchanges: [...new Set(hashBindingsByQueue.get(queue.name)?.map(({source}) => source))],
    }
  }
  return new Map(liveQueues.map((queue) => [queue.name, toActivity(queue)]))
}

async function listHashBindings(client: HttpClient, vhost: string): Promise<bindings.Binding[]> {
  const liveExchanges = await exchanges.list(client, vhost, ['name', 'type'])
  const sources = new Set(liveExchanges.filter(({type}) => hashExchangeTypes.includes(type)).map(({name}) => name))
  if (sources.size === 0) return []
  const allBindings = await bindings.listDeclared(client, vhost, ['source', 'destination', 'destination_type'])
  return allBindings.filter(({source, destination_type: type}) => type === 'queue' && sources.has(source))
}
