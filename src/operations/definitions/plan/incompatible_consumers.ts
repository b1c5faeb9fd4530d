import * as channels from '../../../client/api/channels.js'
import * as clients from '../../../client/api/clients.js'
import {findText} from '../../../client/api/environment.js'
import {classicArguments} from '../../../client/api/queue_arguments.js'
import {supports} from '../../../client/capabilities.js'
import type {HttpClient} from '../../../client/http/client.js'
import {getProplistValue, parseTerm} from '../../../lib/erlang/parse.js'
import type {JsonObject} from '../../../lib/json.js'

/** Determines which consumers in a virtual host would stop working if their queues became quorum queues. */
export async function fetchConsumerCompatibility(client: HttpClient, vhost: string, version: string) {
  const [consumersByQueue, connections, liveChannels, settings] = await Promise.all([
    clients.listReceiversByQueue(client, vhost),
    clients.listConnections(client),
    channels.list(client, ['name', 'node', 'connection_details.name', 'global_prefetch_count']),
    findText(client),
  ])
  const connectionsByName = new Map(connections.map((connection) => [connection.name, connection]))
  // With relaxed checks, quorum queues may be redeclared with classic queue arguments.
  const hasRelaxedChecks =
    settings !== undefined &&
    getProplistValue(parseTerm(settings), 'rabbit', 'quorum_relaxed_checks_on_redeclaration') === true
  // With global QoS, one prefetch limit applies to a whole channel.
  const globalQosConnections = new Set(clients.listWithGlobalPrefetch(version, connections, liveChannels))

  function getApplications(queue: JsonObject): clients.ClientApplication[] {
    const consumers = consumersByQueue.get(String(queue.name)) ?? []
    return clients.groupByApplication(consumers.flatMap(({connection}) => connectionsByName.get(connection) ?? []))
  }

  /**
   * Returns why the consumers of a queue could not use it as a quorum queue, as a clause, or `undefined` if they could.
   *
   * @param defaults the default queue type of the virtual host before and after the conversion
   */
  function findIncompatibility(queue: JsonObject, defaults: {before: string; after: string}): string | undefined {
    const connections = getApplications(queue).flatMap((application) => application.connections)
    if (connections.length === 0) return undefined
    if (
      !supports(version, 'globalPrefetchOnQuorumQueues') &&
      connections.some((name) => globalQosConnections.has(name))
    )
      return 'has a prefetch for a whole channel, which quorum queues refuse before RabbitMQ 4.3'
    if (hasRelaxedChecks) return undefined
    const classicOnlyArgs = classicArguments.filter((name) => name in (queue.arguments as JsonObject))
    if (classicOnlyArgs.length > 0)
      return `declares it with ${classicOnlyArgs.join(' and ')}, which quorum queues refuse`
    if (defaults.before === 'quorum') return 'declares it as a classic queue'
    return defaults.after === 'quorum' ? undefined : 'would have to declare it with x-queue-type: quorum'
  }

  return {getApplications, findIncompatibility}
}
