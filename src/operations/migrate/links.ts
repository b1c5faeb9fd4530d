import {createHash} from 'node:crypto'
import {setTimeout} from 'node:timers/promises'
import {ifThere} from '../../client/api/broker_errors.js'
import * as bulk from '../../client/api/bulk.js'
import * as deletionMarks from '../../client/api/deletion_marks.js'
import * as exchanges from '../../client/api/exchanges.js'
import * as parameters from '../../client/api/parameters.js'
import * as shovels from '../../client/api/shovels.js'
import {keyOf} from '../../client/api/snapshot.js'
import type {HttpClient} from '../../client/http/client.js'
import {canonical, isObject, type JsonObject} from '../../lib/json.js'
import {awaitAll} from '../../lib/parallel.js'
import type {Place} from '../messages/move/counts.js'
import {removeShovel} from '../messages/move/shovel.js'
import {migrationPrefix} from '../messages/move/temporary.js'
import type {UriMaker} from './clusters.js'
import {dropReturned, keepReturned} from './delivery_limit.js'

/** Where the consumers of a queue are: its messages go there. */
export type Home = 'old' | 'new'

/** A queue that both clusters have, with the shovel on the new one that carries its messages to their home. */
export interface Link extends Place {
  home: Home
  shovel: string
  value: JsonObject
}

const farEnd = ({home}: Link) => (home === 'new' ? 'src-uri' : 'dest-uri')

/** The URI with which the shovel of a link logs in on the old cluster. */
export const oldUriOf = (link: Link): string => String(link.value[farEnd(link)])

/** The longest name of a shovel or an exchange, in bytes. */
const longest = 255

/** The name of the shovel of a queue, and of the exchange in front of it. It follows from the name of the queue. */
export function nameFor(queue: string): string {
  const name = `${migrationPrefix}${queue}`
  if (Buffer.byteLength(name) <= longest) return name
  return `${migrationPrefix}${createHash('sha256').update(queue).digest('hex')}`
}

/** Lists the links that the new cluster has. Their shovels hold the address of the old one. */
export async function listLinks(client: HttpClient): Promise<Link[]> {
  return (await parameters.list(client)).flatMap(({vhost, component, name: shovel, value}) => {
    if (component !== 'shovel' || !shovel.startsWith(migrationPrefix) || !isObject(value)) return []
    const home = value['dest-uri'] === shovels.uriOf(vhost) ? 'new' : 'old'
    return [{vhost, name: String(value['src-queue']), home, shovel, value}]
  })
}

/**
 * Connects queues that both clusters have. The old cluster is the home of new links. Others keep their home, and get the current
 * address and login of the old cluster, and whatever they have lost.
 */
export async function makeLinks(
  clusters: {old: HttpClient; new: HttpClient},
  queues: readonly Place[],
  uriOf: UriMaker,
): Promise<void> {
  // Without its queue, such an exchange ends. Then the shovel fails, and no message is lost.
  const exchanges = queues.map(({vhost, name}) => ({
    ...{vhost, name: nameFor(name), type: 'fanout'},
    ...{durable: true, auto_delete: true, internal: false, arguments: {}},
  }))
  const bindings = queues.map(({vhost, name}) => ({
    ...{vhost, source: nameFor(name), destination: name, destination_type: 'queue'},
    ...{routing_key: '', arguments: {}},
  }))
  await awaitAll(
    [clusters.old, clusters.new].map(async (client) => {
      await keepReturned(client, new Set(queues.map(({vhost}) => vhost)))
      await bulk.createTogether(client, {exchanges, bindings})
      // A shovel would lose what it publishes to an exchange without bindings.
      await bulk.expectMade(client, 'bindings', bindings)
    }),
  )
  const known = new Map((await listLinks(clusters.new)).map((link) => [keyOf(link), link]))
  const isStarted = await findStarted(clusters.new)
  const made = queues.flatMap(({vhost, name}) => {
    const link = known.get(keyOf({vhost, name}))
    const value = link
      ? {...link.value, [farEnd(link)]: uriOf(vhost, oldUriOf(link))}
      : {
          'src-protocol': 'amqp091',
          'src-uri': shovels.uriOf(vhost),
          'src-queue': name,
          'src-delete-after': 'never',
          'src-prefetch-count': 100,
          'dest-protocol': 'amqp091',
          'dest-uri': uriOf(vhost),
          'dest-exchange': nameFor(name),
          'ack-mode': 'on-confirm',
          'reconnect-delay': 2,
        }
    const shovel = {vhost, component: 'shovel', name: nameFor(name)}
    if (!link || canonical(link.value) !== canonical(value)) return [{...shovel, value}]
    return isStarted(link) ? [] : [{...shovel, value: startedAnew(value)}]
  })
  if (made.length > 0) await bulk.create(clusters.new, 'parameters', made)
}

/**
 * Finds out which shovels the broker has started as their links say. If a command was killed during its request, the broker may
 * only have noted the new value: then no shovel runs, or the one in the other direction.
 */
export async function findStarted(client: HttpClient): Promise<(link: Link) => boolean> {
  const stateOf = await readStates(client)
  return (link) => {
    const state = stateOf(link)
    if (state?.dest_uri === undefined) return state !== undefined
    const leadsHere = new URL(state.dest_uri).host === ''
    return leadsHere === (link.home === 'new')
  }
}

async function readStates(client: HttpClient): Promise<(link: Link) => shovels.Shovel | undefined> {
  const all = new Map((await shovels.list(client)).map((each) => [keyOf({vhost: '', ...each}), each]))
  return ({vhost, shovel}) => all.get(keyOf({vhost, name: shovel}))
}

/** The broker starts a shovel anew only if its value changes. */
const startedAnew = (value: JsonObject): JsonObject => ({
  ...value,
  'reconnect-delay': value['reconnect-delay'] === 2 ? 3 : 2,
})

/**
 * Gives queues another home. The broker replaces each shovel at once, so that a command which is killed leaves no queue without one.
 * Messages that are on their way may arrive twice.
 *
 * @param isGentle whether the shovels take only what the consumers on the old cluster leave
 */
export async function turn(client: HttpClient, links: readonly Link[], home: Home, isGentle: boolean): Promise<void> {
  const turned = links.map(({vhost, shovel: name, value, home: before}) => {
    const {'src-uri': from, 'dest-uri': to, 'src-consumer-args': _, ...rest} = value
    const ends = before === home ? {'src-uri': from, 'dest-uri': to} : {'src-uri': to, 'dest-uri': from}
    const gently = isGentle ? {'src-consumer-args': {'x-priority': -5}} : {}
    return {vhost, component: 'shovel', name, value: startedAnew({...rest, ...gently, ...ends} as JsonObject)}
  })
  await bulk.create(client, 'parameters', turned)
}

/** Waits until all shovels run. @returns those that do not, with the reason of the broker */
export async function findStuck(client: HttpClient, links: readonly Link[]): Promise<{link: Link; reason: string}[]> {
  for (const end = Date.now() + patienceMs; ; await setTimeout(500)) {
    const stateOf = await readStates(client)
    const stuck = links.flatMap((link) => {
      const {state = 'not started', reason = ''} = stateOf(link) ?? {}
      return ['running', 'blocked', 'flow'].includes(state) ? [] : [{link, reason: reason || state}]
    })
    if (stuck.length === 0 || Date.now() > end) return stuck
  }
}

const patienceMs = 10_000

/**
 * Deletes the shovels of a migration, and then its exchanges and policies on both clusters, also those that an interrupted run has left. Queues
 * stay.
 * @param vhost undefined for all
 */
export async function removeLinks(clusters: {old: HttpClient; new: HttpClient}, vhost?: string): Promise<void> {
  const isMeant = (each: {vhost: string}) => vhost === undefined || each.vhost === vhost
  const isOwn = (each: Place) => each.name.startsWith(migrationPrefix) && isMeant(each)
  for (const link of (await listLinks(clusters.new)).filter(isMeant))
    await removeShovel(clusters.new, {vhost: link.vhost, name: link.shovel})
  for (const client of [clusters.old, clusters.new]) {
    await dropReturned(client, isMeant)
    for (const each of (await exchanges.listEverywhere(client)).filter(isOwn))
      await ifThere(exchanges.remove(client, each.vhost, each.name))
    await deletionMarks.clear(client, isOwn)
  }
}
