import {HttpError, ToolError} from '../../lib/errors.js'
import {agree, listed} from '../../lib/text.js'
import {type HttpClient, path} from '../http/client.js'
import type {Outcome} from '../http/unknown_outcomes.js'
import {AmqpError, ifThere, QueueNotFound, VhostNotFound} from './broker_errors.js'
import * as overview from './overview.js'
import type {Queue} from './queue.js'
import {availabilityFields, countOf, isAvailable, QueueUnavailable} from './queue_counts.js'
import * as session from './session.js'
import {noStatistics, withoutStatistics} from './statistics.js'
import * as vhosts from './vhosts.js'

export type {Queue}

const totals = ['messages', 'messages_ready', 'messages_unacknowledged'] as const

/**
 * Members that the broker reads from the definition of a queue, four times as fast as asking the queue (3.10.8 to
 * 4.3.6).
 */
const definitionMembers = new Set<string>([
  'name',
  'vhost',
  'node',
  'type',
  'durable',
  'auto_delete',
  'exclusive',
  'arguments',
  'policy',
])

/**
 * Members that the broker returns without its statistics: fast, and available as soon as the queue exists (3.8.9 to
 * 4.3.6).
 */
const liveMembers = new Set<string>([...definitionMembers, 'state', ...totals])

/** Members about replicas, which are available at once but only together with the statistics. */
const replicaMembers = ['leader', 'members', 'online', 'slave_nodes', 'synchronised_slave_nodes']

/** All other members come from the statistics. */
const isCounted = (member: string) => !liveMembers.has(member) && !replicaMembers.includes(member)

/** Whether the broker has all of these members without its statistics. */
export const needsNoStatistics = (members: readonly string[]): boolean =>
  members.every((member) => liveMembers.has(member))

/**
 * Lists the queues in a virtual host. Like the original, returns none for an unknown virtual host.
 *
 * @param members the members to ask for
 * @throws ToolError (77) if the virtual host may exist but is hidden from the user
 */
export const list = (client: HttpClient, vhost: string, members: string[]): Promise<Queue[]> =>
  vhosts.listContentsIfAny(client, vhost, 'queues', (path, ...more) => listAt(client, path, [...members, ...more]))

/**
 * Like `list`, for decisions: each queue also has what `countOf` and `describeOutage` need. The counts of classic queues are current;
 * see `hasOldCounts` for the others.
 */
export async function listCounted(client: HttpClient, vhost: string, members: string[] = []): Promise<Queue[]> {
  const all = await vhosts.listContentsIfAny(client, vhost, 'queues', (path, ...more) =>
    listAt(client, path, ['name', 'type', ...members, 'messages', ...more], availabilityFields),
  )
  return all.map((queue) => ({...queue, vhost}))
}

/** Lists the queues of all virtual hosts, with what `countOf` and `describeOutage` need. Streams have no count here. */
export const listEverywhere = (client: HttpClient): Promise<Queue[]> =>
  listWithTotals(client, '/queues', ['vhost', 'name', 'messages', ...availabilityFields])

/**
 * Lists queues with the counts that they report themselves: `GET /api/queues?disable_stats=true&enable_queue_totals=true`.
 *
 * That response omits queues that do not respond, such as those of a killed node (3.13.7 to 4.3.6). They are added from a parallel
 * request without totals, so they have no counts.
 *
 * @param path `/queues`, or that of one virtual host
 * @param columns the fields to request, with `name`, and with `vhost` for `/queues`
 */
export async function listWithTotals(client: HttpClient, path: string, columns: readonly string[]): Promise<Queue[]> {
  const [responding, defined] = await listBothWays(client, path, columns)
  const keys = new Set(responding.map(keyOf))
  // Clients create and delete temporary queues all the time, so the two responses often differ in those.
  const isOmitted = (queue: Queue) =>
    !keys.has(keyOf(queue)) && !(isAvailable(queue) && (queue.exclusive || queue.auto_delete))
  return [...responding, ...defined.filter(isOmitted)]
}

/** Requests what the queues report themselves, and what the metadata store knows of them. */
export function listBothWays(
  client: HttpClient,
  path: string,
  columns: readonly string[],
): Promise<[Queue[], Queue[]]> {
  const request = (fields: readonly string[], query: Record<string, string>) =>
    // The rows are sorted later, and sorting them takes 3.10.8 up to half of its time.
    client.list<Queue>(path, {columns: [...new Set(fields)].join(), ...query, sort: ''}, queueShape)
  return Promise.all([
    request(columns, withoutStatistics),
    request([...columns, ...availabilityFields, 'exclusive', 'auto_delete'], noStatistics),
  ])
}

const keyOf = ({vhost, name}: Queue) => `${vhost}\0${name}`

const queueShape = {name: 'string', vhost: 'string', type: 'string?'} as const

/** @param extra fields that need no statistics, and may be missing */
async function listAt(
  client: HttpClient,
  path: string,
  members: string[],
  extra: readonly string[] = [],
): Promise<Queue[]> {
  const areAll = (known: Set<string>) => members.every((member) => known.has(member))
  const isOfQueues = areAll(liveMembers)
  // A queue has a number of consumers as soon as it has statistics.
  const needed = [
    ...totals.filter((total) => members.includes(total)),
    ...(members.some(isCounted) ? ['consumers' as const] : []),
  ]
  const columnsWith = (more: string[]) => [...new Set([...members, ...needed, ...extra, ...more])]
  const ask = (query: Record<string, string>, more: string[]) =>
    client.list<Queue>(path, {columns: columnsWith(more).join(), ...query, sort: ''}, queueShape)
  const statistics = (...more: string[]) => ask({}, more)
  const live = (...more: string[]) => listWithTotals(client, path, columnsWith(more))
  if (areAll(definitionMembers)) return ask(noStatistics, [])
  const queues = await (isOfQueues ? live() : statistics())
  const isWhole = (queue: Queue) => needed.every((member) => queue[member] !== undefined)
  if (queues.every((queue) => isWhole(queue) || !isAvailable(queue))) return queues
  const {fillMissing, signs} = await import('./new_queues.js')
  const count = () => statistics(...signs)
  const lists = isOfQueues ? {live: queues, counted: await count()} : {live: await live(...signs), counted: queues}
  return fillMissing(client, queues, lists, isWhole, count)
}

/**
 * Adds the leader and the only member of each classic queue, as rabbitmqctl does from 4.0 on. The API does not return
 * them.
 *
 * @param members those that were asked for
 */
export async function withLeaders(client: HttpClient, queues: Queue[], members: readonly string[]): Promise<Queue[]> {
  const isClassic = ({type}: Queue) => type === 'classic'
  const isAsked = members.includes('leader') || members.includes('members')
  if (!isAsked || !queues.some(isClassic) || (await overview.majorRelease(client)) < 4) return queues
  return queues.map((queue) =>
    isClassic(queue) && queue.node ? {...queue, leader: queue.node, members: [queue.node]} : queue,
  )
}

/**
 * Whether a queue may hold more messages, or have more consumers, than the broker says: the counts of quorum queues and streams are
 * seconds old. The broker itself does not check these queues before it deletes them: it refuses if-empty and if-unused for
 * quorum queues, and ignores them for streams.
 */
export const hasOldCounts = ({type}: Pick<Queue, 'type'>): boolean => type !== 'classic'

/** Deletes only messages that are ready. @throws QueueNotFound; QueueUnavailable; ToolError (69) for a stream */
export async function purge(client: HttpClient, vhost: string, name: string): Promise<void> {
  session.expectOneLine(name)
  try {
    await client.delete(path`/queues/${vhost}/${name}/contents`, {
      // Messages in the queue may have arrived after the first request.
      ifLost: async () => ((await find(client, vhost, name))?.messages_ready === 0 ? 'done' : 'unknown'),
    })
  } catch (error) {
    if (HttpError.is(error, 404)) throw await explainNotFound(client, vhost, name)
    if (HttpError.is(error, 400) && /^queue\.purge not supported/.test(error.reason)) {
      throw new ToolError('not_supported', 'unavailable', {layout: 'block'})
    }
    throw await session.withPermissionHint(client, vhost, error)
  }
}

/**
 * Finds out what a 404 for a queue means. The broker also sends it for a queue that is down: when messages are read or purged, and
 * on 3.10.8 for every request.
 *
 * @returns QueueNotFound or QueueUnavailable
 * @throws ToolError (77) if the queue may be hidden from the user
 */
export async function explainNotFound(client: HttpClient, vhost: string, name: string): Promise<ToolError> {
  const queue = await findCounted(client, vhost, name)
  return queue && !isAvailable(queue) ? new QueueUnavailable(queue) : new QueueNotFound(name)
}

/** @throws QueueNotFound; QueueUnavailable on 3.10.8; ToolError (77) if the queue may be hidden from the user */
export async function get(client: HttpClient, vhost: string, name: string, members: string[]): Promise<Queue> {
  try {
    return await client.get<Queue>(path`/queues/${vhost}/${name}`, {columns: members.join(',')})
  } catch (error) {
    throw HttpError.is(error, 404) ? await explainNotFound(client, vhost, name) : error
  }
}

/** For the commands that rabbitmqctl does not have: a queue that was named is not there (65). */
export const missing = (vhost: string, name: string, advice = '.') =>
  new ToolError(`there is no queue '${name}' in vhost '${vhost}'${advice}`, 'dataError')

/** The same, with the virtual hosts that have a queue of this name, or else with a similar name that is there. */
export async function missingHere(client: HttpClient, vhost: string, name: string): Promise<ToolError> {
  const all = await listEverywhere(client)
  const others = all.filter((queue) => queue.name === name).map((queue) => `'${queue.vhost}'`)
  if (others.length > 0)
    return missing(vhost, name, `, but there is one in ${agree(others, 'vhost', 'vhosts')} ${listed(others, 3)}.`)
  const {suggestion} = await import('../../lib/suggestion.js')
  const here = all.filter((queue) => queue.vhost === vhost).map((queue) => queue.name)
  const near = suggestion(name, here)
  return missing(vhost, name, near && `: did you mean '${near}'?`)
}

/** Whether a queue is there. @throws ToolError (77) when it may be hidden from the user */
export async function exists(client: HttpClient, vhost: string, name: string): Promise<boolean> {
  try {
    await get(client, vhost, name, ['name'])
    return true
  } catch (error) {
    if (error instanceof QueueNotFound) return false
    if (error instanceof QueueUnavailable) return true
    throw error
  }
}

/** The properties of a new queue. Its type is the argument `x-queue-type`. The default `node` is the one that gets the request. */
export type Declaration = Pick<Queue, 'durable' | 'auto_delete' | 'arguments' | 'node'>

/** Creates a queue, or does nothing if it exists. @throws AmqpError if it exists with other properties */
export async function declare(client: HttpClient, vhost: string, name: string, queue: Declaration): Promise<number> {
  session.expectOneLine(name)
  try {
    return await client.put(path`/queues/${vhost}/${name}`, queue)
  } catch (error) {
    if (HttpError.is(error, 404)) throw await vhosts.explainNotFound(client, vhost)
    throw toAmqpError(error) ?? (await session.withPermissionHint(client, vhost, error))
  }
}

/** What the broker can check before it deletes a queue. */
export type Condition = 'if-empty' | 'if-unused'

/**
 * Finds the number of ready messages, if the API knows it. The original always reports 0 for a stream.
 * @throws QueueNotFound if the virtual host is missing
 */
export async function countReady(client: HttpClient, vhost: string, name: string): Promise<number | undefined> {
  session.expectOneLine(name)
  try {
    const {type, messages_ready} = (await find(client, vhost, name)) ?? {}
    return type === 'stream' ? 0 : messages_ready
  } catch (error) {
    throw await session.withPermissionHint(client, vhost, error)
  }
}

/**
 * Deletes a queue with its messages: `DELETE /api/queues/{vhost}/{name}`.
 *
 * @param conditions are checked before each attempt, and again by the broker
 * @throws QueueNotFound; AmqpError if a condition is not met, or not supported by this type of queue; QueueUnavailable if the
 *   conditions cannot be checked
 */
export async function remove(client: HttpClient, vhost: string, name: string, conditions: Condition[]): Promise<void> {
  session.expectOneLine(name)
  const queue = path`/queues/${vhost}/${name}`
  const query = conditions.map((condition) => `${condition}=true`).join('&')
  const ifLost = async () => {
    await assertConditions(client, vhost, name, conditions)
    return conditions.includes('if-empty') ? 'undone' : findFateOfDeleted(client, vhost, name)
  }
  try {
    await assertConditions(client, vhost, name, conditions)
    await client.delete(query ? `${queue}?${query}` : queue, {ifLost})
  } catch (error) {
    if (HttpError.is(error, 404)) throw new QueueNotFound(name)
    // After `shutdown`, 4.2.5 responds with an Erlang stack trace. rabbitmqctl fails with 69 too.
    if (HttpError.is(error, 400) && /\{badrpc,\s*nodedown\}/.test(error.reason))
      throw new ToolError(
        `RabbitMQ cannot delete queue '${name}' in vhost '${vhost}' until its node is started.`,
        'unavailable',
      )
    throw toAmqpError(error) ?? (await session.withPermissionHint(client, vhost, error))
  }
}

/**
 * The broker's own check is not enough. It ignores the conditions for a stream, and for a classic queue whose node was stopped with
 * `stop_app` (4.0.5 to 4.3.6). It refuses both for a quorum queue.
 */
async function assertConditions(
  client: HttpClient,
  vhost: string,
  name: string,
  conditions: Condition[],
): Promise<void> {
  const queue = conditions.length > 0 ? await findBeforeDeletion(client, vhost, name) : undefined
  if (!queue) return
  const subject = `queue '${name}' in vhost '${vhost}'`
  if (queue.type === 'stream')
    throw new AmqpError('not_implemented', `cannot delete ${subject}. ${conditions[0]} is not supported by streams`)
  const ready = countOf(queue, 'messages_ready')
  if (conditions.includes('if-empty') && !hasOldCounts(queue) && ready !== 'unknown' && ready > 0)
    throw new AmqpError('precondition_failed', `${subject} not empty`)
}

/**
 * Asks for the queue alone if it runs, since a listing costs the broker as much as the whole virtual host. That response has no count
 * on 3.10.8, whose own check is reliable.
 *
 * @throws QueueUnavailable
 */
async function findBeforeDeletion(client: HttpClient, vhost: string, name: string): Promise<Queue | undefined> {
  const query = {columns: ['messages_ready', ...availabilityFields].join(), ...withoutStatistics}
  const alone = await client.get<Queue>(path`/queues/${vhost}/${name}`, query).catch((error) => {
    // A queue of a killed node causes 500 (3.13.7 to 4.2.5).
    if (!HttpError.is(error, 404, 500)) throw error
  })
  if (alone && isAvailable(alone)) return alone
  const listed = await ifThere(findCounted(client, vhost, name))
  if (listed && countOf(listed) === 'unknown') throw new QueueUnavailable(listed)
  return listed
}

/** A queue that still exists may have been declared again, so it is deleted again only if it is empty. */
export async function findFateOfDeleted(client: HttpClient, vhost: string, name: string): Promise<Outcome> {
  const queue = await ifThere(find(client, vhost, name, ['name', 'messages']))
  if (!queue) return 'done'
  return queue.messages === 0 ? 'undone' : 'unknown'
}

/**
 * Finds a queue and its current totals. Only a list has current totals on every version, so this asks for a list of one. Statistics
 * are included if `members` need them. A queue that is unavailable is found too, without totals.
 * @throws QueueNotFound if the virtual host is missing; ToolError (77) if it may be hidden from the user
 */
export async function find(
  client: HttpClient,
  vhost: string,
  name: string,
  members = ['name', 'type', 'messages_ready'],
): Promise<Queue | undefined> {
  return needsNoStatistics(members)
    ? findWithTotals(client, vhost, name, members)
    : findIn(client, vhost, name, members, {})
}

/** Like `find`, with what `countOf` and `describeOutage` need. Streams have no count here. */
export const findCounted = (client: HttpClient, vhost: string, name: string): Promise<Queue | undefined> =>
  findWithTotals(client, vhost, name, ['vhost', 'name', ...totals, ...availabilityFields])

/** See `listWithTotals` for the second request. */
const findWithTotals = async (client: HttpClient, vhost: string, name: string, columns: string[]) =>
  (await findIn(client, vhost, name, columns, withoutStatistics)) ??
  findIn(client, vhost, name, [...new Set([...columns, ...availabilityFields])], noStatistics)

async function findIn(
  client: HttpClient,
  vhost: string,
  name: string,
  columns: string[],
  statistics: Record<string, string>,
): Promise<Queue | undefined> {
  const pattern = `^${name.replaceAll(/[^\w\x80-\u{10ffff}]/gu, '\\$&')}$`
  // The broker ignores case when it compares names.
  const query = {columns: columns.join(), ...statistics, name: pattern, use_regex: 'true', page: '1', page_size: '500'}
  try {
    const {items} = await client.get<{items: Queue[]}>(path`/queues/${vhost}`, query, {items: 'list'})
    return items.find((queue) => queue.name === name)
  } catch (error) {
    if (!HttpError.is(error, 404)) throw error
    const reason = await vhosts.explainNotFound(client, vhost)
    throw reason instanceof VhostNotFound ? new QueueNotFound(name) : reason
  }
}

function toAmqpError(error: unknown): AmqpError | undefined {
  if (!HttpError.is(error, 400)) return undefined
  const {reason} = error
  if (/ (not empty|in use)$/.test(reason)) return new AmqpError('precondition_failed', reason)
  return / not supported by [^']*$/.test(reason) ? new AmqpError('not_implemented', reason) : undefined
}
