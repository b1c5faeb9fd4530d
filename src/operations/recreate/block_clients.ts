import {ifThere} from '../../client/api/broker_errors.js'
import * as bulk from '../../client/api/bulk.js'
import * as connections from '../../client/api/connections.js'
import * as limits from '../../client/api/limits.js'
import * as parameters from '../../client/api/parameters.js'
import * as session from '../../client/api/session.js'
import type {HttpClient} from '../../client/http/client.js'
import {ToolError} from '../../lib/errors.js'
import {isObject, type Json, type JsonObject} from '../../lib/json.js'
import {awaitAll} from '../../lib/parallel.js'
import {count, type Place} from '../messages/move/counts.js'
import {follow, removeShovel} from '../messages/move/shovel.js'
import {isTemporary} from '../messages/move/temporary.js'
import {holderOf, type Item} from './item.js'
import type {Notes} from './journal.js'

const limit = 'max-connections'

/** @throws ToolError (77) if the caller could not start the shovels on replaced queues again */
export async function expectMayStop(client: HttpClient, items: readonly Item[]): Promise<void> {
  const caller = await session.whoami(client)
  const [first] = session.isAdministrator(caller) ? [] : (await shovelsOn(client, items)).filter(isOfOthers)
  if (first)
    throw new ToolError(
      `the shovel '${first.name}' uses a replaced queue, and only an administrator can be sure to start it again: '${caller.name}' is none.`,
      'noPermission',
    )
}

async function shovelsOn(client: HttpClient, items: readonly Item[]): Promise<parameters.Parameter[]> {
  const replaced = items.filter(({kind}) => kind === 'queue')
  if (replaced.length === 0) return []
  const ends = replaced.flatMap((item) => [item, {vhost: item.vhost, name: holderOf(item)}])
  return (await listShovels(client)).filter(({value}) => isObject(value) && ends.some((end) => runsOn(value, end)))
}

const listShovels = async (client: HttpClient) =>
  (await parameters.list(client)).filter(({component}) => component === 'shovel')

const isOfOthers = ({name}: Place) => !isTemporary(name)

const isSame = (one: Place) => (other: Place) => one.vhost === other.vhost && one.name === other.name

/**
 * Stops the shovels and closes the connections of the users, who cannot connect again.
 * @param write writes the notes, which then say how everything was at this moment
 */
export async function sendAway(client: HttpClient, notes: Notes, write: () => Promise<unknown>): Promise<void> {
  const running = (await shovelsOn(client, notes.items)).filter(isOfOthers)
  // After an interrupted run, those that are stopped stand only in the notes.
  notes.shovels = [...notes.shovels.filter((each) => !running.some(isSame(each))), ...running]
  const limitOf = await readLimits(client, notes)
  for (const visitor of notes.keptOut)
    if (visitor.limit === undefined || !isClosed(limitOf(visitor.user))) visitor.limit = limitOf(visitor.user)
  await write()
  for (const {vhost, name} of running) await removeShovel(client, {vhost, name})
  await endMoves(client, notes.items)
  const reason = await connections.reason(client, 'rmqctl replaces queues: connect again in some seconds')
  for (const {user} of notes.keptOut) {
    await limits.setUser(client, user, {[limit]: 0})
    await connections.closeForUser(client, user, reason)
  }
}

/** Lets everybody back. What somebody else has changed in the meantime stays so. */
export async function letBack(client: HttpClient, notes: Notes): Promise<void> {
  const limitOf = await readLimits(client, notes)
  for (const {user, limit: old = null} of notes.keptOut.filter((visitor) => isClosed(limitOf(visitor.user))))
    await ifThere(old === null ? limits.clearUser(client, user, limit) : limits.setUser(client, user, {[limit]: old}))
  if (notes.shovels.length === 0) return
  const there = await listShovels(client)
  const missing = notes.shovels.filter((each) => !there.some(isSame(each)))
  // An administrator needs no permissions in the virtual host of a shovel for an import.
  if (missing.length > 0) await bulk.create(client, 'parameters', missing as unknown as JsonObject[])
}

/** The limit that lets nobody in. */
const isClosed = (value: Json): boolean => value !== null && Number(value) === 0

/** Reads how many connections users may have: `null` without a limit. */
async function readLimits(client: HttpClient, {keptOut}: Notes): Promise<(user: string) => Json> {
  const all = keptOut.length > 0 ? await limits.listForUsers(client) : []
  const known = new Map(all.map((each) => [each.user, each.limits[limit] ?? null]))
  return (user) => known.get(user) ?? null
}

/** Waits for moves of messages that an earlier step or command has left to the broker. */
export async function endMoves(client: HttpClient, items: readonly Item[]): Promise<void> {
  const moves = (await shovelsOn(client, items)).filter((shovel) => !isOfOthers(shovel))
  await awaitAll(moves.map((shovel) => endMove(client, shovel)))
}

async function endMove(client: HttpClient, {vhost, name, value}: parameters.Parameter): Promise<void> {
  const source = {vhost, name: String((value as JsonObject)['src-queue'])}
  const before = await count(client, source).catch(() => undefined)
  if (before) await follow(client, {vhost, name}, {source, before, watch: () => {}}).catch(() => {})
  await removeShovel(client, {vhost, name})
}

/** Whether one end of a shovel is a queue. */
const runsOn = (shovel: JsonObject, {vhost, name}: Place): boolean =>
  ['src', 'dest'].some((end) => shovel[`${end}-queue`] === name && vhostsOf(shovel[`${end}-uri`]).includes(vhost))

/** The virtual hosts to which one URI or several lead. */
const vhostsOf = (uris: Json | undefined): string[] =>
  [uris ?? []].flat().map((uri) => {
    const path = URL.canParse(String(uri)) ? new URL(String(uri)).pathname.slice(1) : ''
    return path === '' ? '/' : decodeURIComponent(path)
  })
