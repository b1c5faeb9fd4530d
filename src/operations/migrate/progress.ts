import * as consumers from '../../client/api/consumers.ts'
import * as exchanges from '../../client/api/exchanges/index.ts'
import * as queues from '../../client/api/queues/index.ts'
import {countNodes} from '../../client/api/versions.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {clock} from '../../lib/clock.ts'
import {groupValues} from '../../lib/collections.ts'
import type {ClientApplication} from '../../model/application.ts'
import type {Queue} from '../../model/queue.ts'
import {type Count, countOf} from '../../model/queue_counts.ts'
import {type Exchange, keyOf} from '../../model/topology.ts'
import {listConnections, listExternalApplications} from '../state/clients.ts'
import type {ResourceRef} from '../state/counts.ts'
import type {ClusterClients} from './sides.ts'
import type {MigrationLink} from './stored_links.ts'

/** A migrating queue with its message count on each cluster; `null` where the queue does not exist. */
export interface LinkProgress extends MigrationLink {
  old: Count | null
  new: Count | null
}

/** Fetches the message counts of linked queues on both clusters. Those of quorum queues are up to 10 seconds old. */
export async function fetchLinkProgress(
  clusters: ClusterClients,
  links: readonly MigrationLink[],
): Promise<LinkProgress[]> {
  const progress: LinkProgress[] = []
  for (const vhost of new Set(links.map((link) => link.vhost))) {
    const [oldCounts, newCounts] = await Promise.all(
      [clusters.old, clusters.new].map(async (client) => {
        const allQueues = await queues.list(client, vhost, ['name', 'type', 'messages'])
        return new Map(allQueues.map((queue) => [queue.name, countOf(queue)]))
      }),
    )
    for (const link of links)
      if (link.vhost === vhost)
        progress.push({...link, old: oldCounts?.get(link.name) ?? null, new: newCounts?.get(link.name) ?? null})
  }
  return progress
}

/**
 * Lists the applications connected to one virtual host or to all, without internal connections and the migration's
 * shovels. Other shovels count if they connect over the network, because they also publish or consume.
 */
export async function listConnectedApplications(client: HttpClient, vhost?: string): Promise<ClientApplication[]> {
  return listExternalApplications(await listConnections(client, vhost))
}

/** Lists the applications with the queues that they consume from. The broker does not report where they publish. */
export async function listQueueUsage(
  client: HttpClient,
  vhost?: string,
): Promise<{application: ClientApplication; queues: ResourceRef[]}[]> {
  const applications = await listConnectedApplications(client, vhost)
  const allConsumers = applications.length > 0 ? await consumers.listAll(client, vhost) : []
  return applications.map((application) => {
    const applicationConsumers = allConsumers.filter(({channel_details: {connection_name: name = ''}}) =>
      application.connections.includes(name),
    )
    return {application, queues: groupValues(applicationConsumers, ({queue}) => keyOf(queue)).map(([{queue}]) => queue)}
  })
}

/**
 * Finds an exchange of the delayed message plugin that may hold messages. Each node keeps and counts its own, so in a
 * cluster the count of the serving node proves nothing.
 */
export async function findDelayingExchange(client: HttpClient, vhost?: string): Promise<ResourceRef | undefined> {
  const listed = await exchanges.list(client, vhost, ['vhost', 'name', 'type', 'messages_delayed'])
  const isCounted = (await countNodes(client)) === 1
  const mayHoldMessages = ({type, messages_delayed: count}: Exchange & {messages_delayed?: number}) =>
    type === 'x-delayed-message' && !(isCounted && count === 0)
  return listed.find(mayHoldMessages) as ResourceRef | undefined
}

/** The maximum age of the counts that a quorum queue reports. */
const maxCountAgeMs = 10_000

/**
 * Finds a queue that has messages or an unknown count, or returns `undefined`. Streams are ignored unless `countsStreams`
 * is set, since they keep their messages. Checks again after 10 seconds if counts may be stale.
 */
export async function findNonEmptyQueue(
  client: HttpClient,
  vhost?: string,
  {countsStreams = false} = {},
): Promise<Queue | undefined> {
  const source = countsStreams ? 'statistics' : 'queue'
  for (let isLastAttempt = false; ; isLastAttempt = true) {
    const allQueues = await queues.list(client, vhost, ['vhost', 'name', 'messages'], {source})
    const candidates = allQueues.filter(({type}) => type !== 'stream' || countsStreams)
    const nonEmpty = candidates.find((queue) => countOf(queue) !== 0)
    if (nonEmpty || isLastAttempt || !candidates.some(queues.hasStaleCounts)) return nonEmpty
    await client.waitFor('the message counts to refresh', () => clock.sleep(maxCountAgeMs))
  }
}
