import * as channels from '../../../client/api/channels.js'
import {
  type ClientApplication,
  groupByApplication,
  listConnections,
  listConsumersByQueue,
  listWithGlobalPrefetch,
} from '../../../client/api/clients.js'
import {findText} from '../../../client/api/environment.js'
import {classicArguments} from '../../../client/api/queue_arguments.js'
import {isAtLeast} from '../../../client/api/versions.js'
import type {HttpClient} from '../../../client/http/client.js'
import {getProplistValue, parseTerm} from '../../../lib/erlang/parse.js'
import type {JsonObject} from '../../../lib/json.js'

/** Determines which consumers in a virtual host would stop working if their queues became quorum queues. */
export class ConsumerCompatibility {
  private constructor(
    private readonly version: string,
    private readonly applicationsByQueue: ReadonlyMap<string, ClientApplication[]>,
    /** The names of the connections that use global QoS, where one prefetch limit applies to a whole channel. */
    private readonly globalQosConnections: ReadonlySet<string>,
    /**
     * Whether quorum queues may be redeclared with classic queue arguments (`quorum_relaxed_checks_on_redeclaration`).
     */
    private readonly hasRelaxedChecks: boolean,
  ) {}

  static async fetch(client: HttpClient, vhost: string, version: string): Promise<ConsumerCompatibility> {
    const [consumersByQueue, connections, liveChannels, settings] = await Promise.all([
      listConsumersByQueue(client, vhost),
      listConnections(client),
      channels.list(client, ['name', 'node', 'connection_details.name', 'global_prefetch_count']),
      findText(client),
    ])
    const connectionsByName = new Map(connections.map((connection) => [connection.name, connection]))
    const applicationEntries = [...consumersByQueue].map(([queue, clients]): [string, ClientApplication[]] => [
      queue,
      groupByApplication(clients.flatMap(({connection}) => connectionsByName.get(connection) ?? [])),
    ])
    const hasRelaxedChecks =
      settings !== undefined &&
      getProplistValue(parseTerm(settings), 'rabbit', 'quorum_relaxed_checks_on_redeclaration') === true
    const globalQosConnections = new Set(listWithGlobalPrefetch(version, connections, liveChannels))
    return new ConsumerCompatibility(version, new Map(applicationEntries), globalQosConnections, hasRelaxedChecks)
  }

  getApplications(queue: JsonObject): readonly ClientApplication[] {
    return this.applicationsByQueue.get(String(queue.name)) ?? []
  }

  /**
   * Returns why the consumers of a queue could not use it as a quorum queue, as a clause, or `undefined` if they could.
   *
   * @param defaults the default queue type of the virtual host before and after the conversion
   */
  findIncompatibility(queue: JsonObject, defaults: {before: string; after: string}): string | undefined {
    const connections = this.getApplications(queue).flatMap((application) => application.connections)
    if (connections.length === 0) return undefined
    if (!isAtLeast(this.version, '4.3') && connections.some((name) => this.globalQosConnections.has(name)))
      return 'has a prefetch for a whole channel, which quorum queues refuse before RabbitMQ 4.3'
    if (this.hasRelaxedChecks) return undefined
    const classicOnlyArgs = classicArguments.filter((name) => name in (queue.arguments as JsonObject))
    if (classicOnlyArgs.length > 0)
      return `declares it with ${classicOnlyArgs.join(' and ')}, which quorum queues refuse`
    if (defaults.before === 'quorum') return 'declares it as a classic queue'
    return defaults.after === 'quorum' ? undefined : 'would have to declare it with x-queue-type: quorum'
  }
}
