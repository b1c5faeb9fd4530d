import type {JsonObject} from '../../lib/json.js'
import type {HttpClient} from '../http/client.js'
import {isAvailable} from './queue_counts.js'
import * as queues from './queues.js'
import * as session from './session.js'
import * as vhosts from './vhosts.js'

export interface Consumer {
  queue: {name: string; vhost?: string}
  consumer_tag: string
  ack_required: boolean
  exclusive: boolean
  prefetch_count: number
  active: boolean
  /** `up`, `waiting`, `suspected_down` … */
  activity_status: string
  arguments: JsonObject
  /** See withClientNames. */
  user_provided_name?: string
  channel_details: {name: string; connection_name?: string; user?: string}
}

/**
 * Lists the consumers in a virtual host. Like the original, leaves out consumers of streams and returns none for an
 * unknown virtual host.
 *
 * @param members the members to ask for, `queue.name` among them
 * @throws ToolError (77) if the virtual host may exist but is hidden from the user
 */
export async function list(client: HttpClient, vhost: string, members: string[]): Promise<Consumer[]> {
  const fetch = (path: string, ...more: string[]) =>
    client.list<Consumer>(
      path,
      {columns: [...members, ...more.map((member) => `queue.${member}`)].join()},
      {queue: 'object', channel_details: 'object'},
    )
  const all = await vhosts.listContentsIfAny(client, vhost, 'consumers', fetch, ({queue}) => queue.vhost)
  // An empty list can also mean that the user has no access: up to 4.0 for all users but administrators, later for
  // monitors.
  if (all.length === 0 && session.isAdministrator(await session.whoami(client))) return []
  const types = new Map((await queues.list(client, vhost, ['name', 'type'])).map(({name, type}) => [name, type]))
  return all.filter(({queue}) => types.get(queue.name) !== 'stream')
}

/** Lists who consumes from which queue, in all virtual hosts. */
export const listEverywhere = (client: HttpClient) =>
  client.list<Pick<Consumer, 'channel_details'> & {queue: {name: string; vhost: string}}>(
    '/consumers',
    {columns: 'queue.vhost,queue.name,channel_details.connection_name'},
    {queue: 'object', channel_details: 'object'},
  )

/** Counts the consumers of each queue in a virtual host, by the queue's name. New ones are counted within five seconds. */
export async function countByQueue(client: HttpClient, vhost: string): Promise<Map<string, number>> {
  const all = await vhosts.listContentsIfAny(
    client,
    vhost,
    'consumers',
    (path, ...more) =>
      client.list<Consumer>(
        path,
        {columns: ['name', ...more].map((member) => `queue.${member}`).join()},
        {queue: 'object'},
      ),
    ({queue}) => queue.vhost,
  )
  const counts = new Map<string, number>()
  for (const {queue} of all) counts.set(queue.name, (counts.get(queue.name) ?? 0) + 1)
  return counts
}

/**
 * Lists queues for somebody who is about to delete some. The statistics know of messages and consumers up to ten seconds late, so
 * these are counted without them.
 */
export async function listQueuesWithCounts(
  client: HttpClient,
  vhost: string,
  members: string[],
): Promise<queues.Queue[]> {
  const isLive = (member: string) => queues.needsNoStatistics([member])
  // Other users see only their own consumers, but the statistics of a queue count all.
  const counts = members.includes('consumers') && session.seesAll(await session.whoami(client))
  const others = members.filter((member) => !isLive(member) && !(counts && member === 'consumers'))
  const [all, more, consumers] = await Promise.all([
    queues.list(client, vhost, [...new Set(['name', 'type', ...members.filter(isLive), ...(counts ? ['state'] : [])])]),
    others.length > 0 ? queues.list(client, vhost, ['name', ...others]) : [],
    counts ? countByQueue(client, vhost) : undefined,
  ])
  const statistics = new Map(more.map((queue) => [queue.name, queue]))
  const whole = all.map((queue) => ({
    ...statistics.get(queue.name),
    ...queue,
    // The consumers of a queue that is down are unknown: they return with it.
    ...(consumers && isAvailable(queue) && {consumers: consumers.get(queue.name) ?? 0}),
  }))
  return queues.withLeaders(client, whole, members)
}
