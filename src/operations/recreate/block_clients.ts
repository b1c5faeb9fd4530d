import {ignoreNotFound} from '../../client/api/broker_errors.js'
import * as bulk from '../../client/api/bulk.js'
import * as connections from '../../client/api/connections.js'
import * as limits from '../../client/api/limits.js'
import * as parameters from '../../client/api/parameters.js'
import * as session from '../../client/api/session.js'
import type {HttpClient} from '../../client/http/client.js'
import {ToolError} from '../../lib/errors.js'
import {isObject, type Json, type JsonObject} from '../../lib/json.js'
import {awaitAll} from '../../lib/parallel.js'
import {fetchDepth, type ResourceRef} from '../messages/move/counts.js'
import {removeShovel, waitForShovel} from '../messages/move/shovel.js'
import {isTemporary} from '../messages/move/temporary.js'
import {type ReplacementItem, temporaryObjectName} from './item.js'
import type {Journal} from './journal.js'

type ItemRef = Pick<ReplacementItem, 'kind' | 'vhost' | 'name'>

const connectionLimitName = 'max-connections'

/**
 * Lists the shovels that must be stopped to replace the items.
 *
 * @throws ToolError (77) if there is one and the user is not an administrator, who alone can be sure to restart it
 */
export async function listShovelsToStop(
  client: HttpClient,
  items: readonly ItemRef[],
): Promise<parameters.Parameter[]> {
  const caller = await session.whoami(client)
  const userShovels = (await listShovelsUsingItems(client, items)).filter(isUserShovel)
  if (userShovels[0] && !session.isAdministrator(caller))
    throw new ToolError(
      `the shovel '${userShovels[0].name}' uses a replaced queue, and restarting it requires the administrator tag, which '${caller.name}' lacks.`,
      'noPermission',
    )
  return userShovels
}

/** Whether two runs would get in each other's way: they share an object, a blocked user or a stopped shovel. */
export function areConflicting(a: Journal, b: Journal): boolean {
  // The bindings of a replaced exchange are moved away from all queues of the virtual host.
  const sharesObject = (item: ReplacementItem) =>
    b.items.some((other) => item.kind === 'exchange' || other.kind === 'exchange' || item.name === other.name)
  const stopsShovelOf = (one: Journal, other: Journal) =>
    one.shovels.some((shovel) => other.items.some((item) => usesItem(shovel, item)))
  return (
    (a.vhost === b.vhost && a.items.some(sharesObject)) ||
    a.keptOut.some(({user}) => b.keptOut.some((other) => other.user === user)) ||
    stopsShovelOf(a, b) ||
    stopsShovelOf(b, a)
  )
}

/** Whether a replaced queue, or its temporary queue, is the source or the destination of a shovel. */
export const usesItem = ({value}: Pick<parameters.Parameter, 'value'>, item: ItemRef): boolean =>
  item.kind === 'queue' &&
  isObject(value) &&
  [item.name, temporaryObjectName(item)].some((name) => usesQueue(value, {vhost: item.vhost, name}))

async function listShovelsUsingItems(client: HttpClient, items: readonly ItemRef[]) {
  if (!items.some(({kind}) => kind === 'queue')) return []
  return (await listShovels(client)).filter((shovel) => items.some((item) => usesItem(shovel, item)))
}

const listShovels = async (client: HttpClient) =>
  (await parameters.list(client)).filter(({component}) => component === 'shovel')

const isUserShovel = ({name}: ResourceRef) => !isTemporary(name)

const isSameShovel = (a: ResourceRef) => (b: ResourceRef) => a.vhost === b.vhost && a.name === b.name

/**
 * Stops the shovels that use the replaced queues, sets the connection limit of the blocked users to 0 and closes their
 * connections.
 *
 * @param saveJournal called before the first change, when the journal holds the current shovels and limits
 */
export async function blockClients(
  client: HttpClient,
  journal: Journal,
  saveJournal: () => Promise<unknown>,
): Promise<void> {
  const runningShovels = (await listShovelsUsingItems(client, journal.items)).filter(isUserShovel)
  // After an interrupted run, the stopped shovels exist only in the journal.
  const stoppedShovels = journal.shovels.filter((shovel) => !runningShovels.some(isSameShovel(shovel)))
  journal.shovels = [...stoppedShovels, ...runningShovels]
  const getLimit = await fetchConnectionLimits(client, journal)
  for (const blockedUser of journal.keptOut)
    if (blockedUser.limit === undefined || !isBlockingLimit(getLimit(blockedUser.user)))
      blockedUser.limit = getLimit(blockedUser.user)
  await saveJournal()
  for (const {vhost, name} of runningShovels) await removeShovel(client, {vhost, name})
  await finishPendingMoves(client, journal.items)
  const reason = await connections.toCloseReason(client, 'rmqctl is replacing queues: reconnect in a few seconds')
  for (const {user} of journal.keptOut) {
    await limits.setForUser(client, user, {[connectionLimitName]: 0})
    await connections.closeForUser(client, user, reason)
  }
}

/**
 * Restores the connection limits and shovels that `blockClients` recorded. Changes that others made in the meantime are
 * preserved.
 *
 * @returns the names of the users that were still blocked
 */
export async function unblockClients(
  client: HttpClient,
  journal: Pick<Journal, 'keptOut' | 'shovels'>,
): Promise<string[]> {
  const getLimit = await fetchConnectionLimits(client, journal)
  const blockedUsers = journal.keptOut.filter(({user, limit}) => limit !== undefined && isBlockingLimit(getLimit(user)))
  for (const {user, limit: previousLimit = null} of blockedUsers)
    await ignoreNotFound(
      previousLimit === null
        ? limits.clearForUser(client, user, connectionLimitName)
        : limits.setForUser(client, user, {[connectionLimitName]: previousLimit}),
    )
  const liveShovels = journal.shovels.length > 0 ? await listShovels(client) : []
  const missingShovels = journal.shovels.filter((shovel) => !liveShovels.some(isSameShovel(shovel)))
  // An administrator can import a shovel without permissions in its virtual host.
  if (missingShovels.length > 0) await bulk.create(client, 'parameters', missingShovels as unknown as JsonObject[])
  return blockedUsers.map(({user}) => user)
}

const isBlockingLimit = (value: Json): boolean => value !== null && Number(value) === 0

/** Returns a function that looks up the connection limit of a user; `null` if there is none. */
async function fetchConnectionLimits(
  client: HttpClient,
  {keptOut}: Pick<Journal, 'keptOut'>,
): Promise<(user: string) => Json> {
  const allLimits = keptOut.length > 0 ? await limits.listForUsers(client) : []
  const limitsByUser = new Map(allLimits.map((entry) => [entry.user, entry.limits[connectionLimitName]]))
  return (user) => limitsByUser.get(user) ?? null
}

/**
 * Waits for the temporary shovels that an earlier step or command left running on the items' queues, and deletes them.
 */
export async function finishPendingMoves(client: HttpClient, items: readonly ReplacementItem[]): Promise<void> {
  const temporaryShovels = (await listShovelsUsingItems(client, items)).filter((shovel) => !isUserShovel(shovel))
  await awaitAll(temporaryShovels.map((shovel) => finishMove(client, shovel)))
}

async function finishMove(client: HttpClient, {vhost, name, value}: parameters.Parameter): Promise<void> {
  const source = {vhost, name: String((value as JsonObject)['src-queue'])}
  const initialDepth = await fetchDepth(client, source).catch(() => undefined)
  if (initialDepth) await waitForShovel(client, {vhost, name}, {source, initialDepth}).catch(() => {})
  await removeShovel(client, {vhost, name})
}

/** Whether a queue is the source or the destination of a shovel. */
const usesQueue = (shovel: JsonObject, {vhost, name}: ResourceRef): boolean =>
  ['src', 'dest'].some(
    (side) => shovel[`${side}-queue`] === name && parseUriVhosts(shovel[`${side}-uri`]).includes(vhost),
  )

/** Returns the virtual hosts of one or more AMQP URIs. */
const parseUriVhosts = (uris: Json | undefined): string[] =>
  [uris ?? []].flat().map((uri) => {
    const path = URL.canParse(String(uri)) ? new URL(String(uri)).pathname.slice(1) : ''
    return path === '' ? '/' : decodeURIComponent(path)
  })
