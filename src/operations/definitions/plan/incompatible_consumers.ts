import * as channels from '../../../client/api/channels.js'
import {
  type Application,
  listApplications,
  listConnections,
  listConsuming,
  listWithGlobalPrefetch,
} from '../../../client/api/clients.js'
import {getTextIfAny} from '../../../client/api/environment.js'
import {classicArguments} from '../../../client/api/queue_arguments.js'
import {isAtLeast} from '../../../client/api/versions.js'
import type {HttpClient} from '../../../client/http/client.js'
import {lookUp, parseTerm} from '../../../lib/erlang/parse.js'
import type {JsonObject} from '../../../lib/json.js'

/** Who consumes from the queues of a virtual host, and could not do so any more if they were quorum queues. */
export class Consumers {
  private constructor(
    private readonly release: string,
    private readonly byQueue: ReadonlyMap<string, Application[]>,
    /** The connections on which one prefetch holds for a whole channel. */
    private readonly globalPrefetch: ReadonlySet<string>,
    /** Whether quorum queues may be declared with the arguments of classic ones. */
    private readonly isRelaxed: boolean,
  ) {}

  static async read(client: HttpClient, vhost: string, release: string): Promise<Consumers> {
    const [consuming, connections, all, settings] = await Promise.all([
      listConsuming(client, vhost),
      listConnections(client),
      channels.list(client, ['name', 'node', 'connection_details.name', 'global_prefetch_count']),
      getTextIfAny(client),
    ])
    const byName = new Map(connections.map((connection) => [connection.name, connection]))
    const byQueue = [...consuming].map(([queue, clients]): [string, Application[]] => [
      queue,
      listApplications(clients.flatMap(({connection}) => byName.get(connection) ?? [])),
    ])
    const isRelaxed =
      settings !== undefined && lookUp(parseTerm(settings), 'rabbit', 'quorum_relaxed_checks_on_redeclaration') === true
    const global = new Set(listWithGlobalPrefetch(release, connections, all))
    return new Consumers(release, new Map(byQueue), global, isRelaxed)
  }

  of(queue: JsonObject): readonly Application[] {
    return this.byQueue.get(String(queue.name)) ?? []
  }

  /**
   * Why the consumers of a queue could not use it as a quorum queue, as a clause; nothing if they could.
   * @param defaults the default queue type of the virtual host, before and after
   */
  whyRefused(queue: JsonObject, defaults: {before: string; after: string}): string | undefined {
    const connections = this.of(queue).flatMap((application) => application.connections)
    if (connections.length === 0) return undefined
    if (!isAtLeast(this.release, '4.3') && connections.some((name) => this.globalPrefetch.has(name)))
      return 'has a prefetch for a whole channel, which quorum queues refuse before RabbitMQ 4.3'
    if (this.isRelaxed) return undefined
    const own = classicArguments.filter((name) => name in (queue.arguments as JsonObject))
    if (own.length > 0) return `declares it with ${own.join(' and ')}, which quorum queues refuse`
    if (defaults.before === 'quorum') return 'declares it as a classic queue'
    return defaults.after === 'quorum' ? undefined : 'would have to declare it with x-queue-type: quorum'
  }
}
