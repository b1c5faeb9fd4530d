import {setTimeout} from 'node:timers/promises'
import {type Application, listApplications, listConnections} from '../../client/api/clients.js'
import * as consumers from '../../client/api/consumers.js'
import type {Queue} from '../../client/api/queue.js'
import {type Count, countOf} from '../../client/api/queue_counts.js'
import * as queues from '../../client/api/queues.js'
import {keyOf} from '../../client/api/snapshot.js'
import type {HttpClient} from '../../client/http/client.js'
import {groupsOf} from '../../lib/text.js'
import {migrationPrefix} from '../messages/move/temporary.js'
import type {Link} from './links.js'

/** A connected queue with its messages on both clusters; `null` where the queue is missing. */
export interface Progress extends Link {
  old: Count | null
  new: Count | null
}

/** Counts the messages of connected queues. The numbers of quorum queues are up to 10 seconds old. */
export async function countBoth(
  clusters: {old: HttpClient; new: HttpClient},
  links: readonly Link[],
): Promise<Progress[]> {
  const all: Progress[] = []
  for (const vhost of new Set(links.map((link) => link.vhost))) {
    const [before, after] = await Promise.all(
      [clusters.old, clusters.new].map(async (client) => {
        const found = await queues.listCounted(client, vhost)
        return new Map(found.map((queue) => [queue.name, countOf(queue)]))
      }),
    )
    for (const link of links)
      if (link.vhost === vhost)
        all.push({...link, old: before?.get(link.name) ?? null, new: after?.get(link.name) ?? null})
  }
  return all
}

/**
 * The applications that are connected, without the shovels of the migration. Those of others publish or consume too. Only the
 * protocol tells the broker's own connections: some of MQTT, STOMP and AMQP 1.0 are of the type `direct` too.
 */
export async function listPeople(client: HttpClient, vhost?: string): Promise<Application[]> {
  const all = await listConnections(client)
  return listApplications(
    all.filter(
      ({protocol, user_provided_name: name = '', ...connection}) =>
        !protocol?.startsWith('Direct') &&
        !name.startsWith(`Shovel ${migrationPrefix}`) &&
        (vhost === undefined || connection.vhost === vhost),
    ),
  )
}

/** The applications that are connected, with the queues that they consume from. The broker does not tell who publishes to which. */
export async function listUse(
  client: HttpClient,
  vhost?: string,
): Promise<{application: Application; queues: {vhost: string; name: string}[]}[]> {
  const [applications, consuming] = await Promise.all([listPeople(client, vhost), consumers.listEverywhere(client)])
  return applications.map((application) => {
    const own = consuming.filter(({channel_details: {connection_name: name = ''}}) =>
      application.connections.includes(name),
    )
    return {application, queues: groupsOf(own, ({queue}) => keyOf(queue)).map(([{queue}]) => queue)}
  })
}

/** The numbers of quorum queues are at most this old. */
const ageMs = 10_000

/**
 * Finds a queue that still has messages, or one that does not tell them since its node is down. Streams keep theirs, and are left as
 * they are.
 */
export async function findFull(client: HttpClient, vhost?: string): Promise<Queue | undefined> {
  for (let isLast = false; ; isLast = true) {
    const found = await queues.listEverywhere(client)
    const all = found.filter(({type, ...queue}) => type !== 'stream' && (vhost === undefined || queue.vhost === vhost))
    const full = all.find((queue) => countOf(queue) !== 0)
    if (full || isLast || !all.some(queues.hasOldCounts)) return full
    await setTimeout(ageMs)
  }
}
