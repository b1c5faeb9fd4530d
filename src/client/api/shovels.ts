import {HttpError, ignoreError, ignoreStatus, onStatus, ToolError, translateStatus} from '../../lib/errors.ts'
import type {JsonObject} from '../../lib/json.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import {ignoreNotFound, PluginDisabled, ShovelNotFound} from '../broker_errors.ts'
import {withoutValues} from '../exit_reason.ts'
import type {HttpClient} from '../http/client.ts'
import {MissingPermission} from '../http/missing_permission.ts'
import {path} from '../http/path.ts'
import * as bulk from './definitions/bulk.ts'
import {listInVhostOrAll} from './lookup.ts'
import {pollThroughLag} from './permissions/lag.ts'
import * as session from './session/index.ts'
import {toListPath} from './vhosts/contents.ts'

/** An item of `GET /api/shovels`. A static shovel has no `vhost`. Only a running one has a source and destination. */
export interface Shovel {
  name: string
  vhost?: string
  type: 'static' | 'dynamic'
  node: string
  /** The state of the shovel: `starting`, `running`, `terminated`; on 3.12.13 and later also `blocked`, `flow`. */
  state: string
  /** When the state changed. The hour may have only one digit. */
  timestamp: string
  /** Why the shovel terminated. */
  reason?: string
  src_protocol?: string
  src_uri?: string
  src_address?: string
  src_queue?: string
  src_exchange?: string
  src_exchange_key?: string
  dest_protocol?: string
  dest_uri?: string
  dest_address?: string
  dest_queue?: string
  dest_exchange?: string
  dest_exchange_key?: string
  /**
   * How many more messages the shovel will forward before it deletes itself (`src-delete-after`). This field,
   * `remaining_unacked`, `pending` and `forwarded` exist from 4.1 on.
   */
  remaining?: number | 'unlimited'
  remaining_unacked?: number | 'unlimited'
  /** The number of messages that the shovel has received from its source, but not yet sent to its destination. */
  pending?: number
  forwarded?: number
}

type Termination =
  | {cause: 'messageTooLarge'; messageBytes: number; maxBytes: number}
  | {cause: 'connectionCrashed' | 'channelClosed' | 'other'}

/** Classifies the `reason` in the status of a terminated shovel. */
export function parseTermination(reason: string): Termination {
  const [, size, limit] = /message size (\d+) is larger than (?:configured )?max size (\d+)/.exec(reason) ?? []
  if (limit !== undefined) return {cause: 'messageTooLarge', messageBytes: Number(size), maxBytes: Number(limit)}
  if (/internal_error,541,.*:noproc/.test(reason)) return {cause: 'connectionCrashed'}
  return {cause: reason.includes('noproc') ? 'channelClosed' : 'other'}
}

/** One termination reason that is not UTF-8 makes `GET /api/shovels` fail with 500 (seen on 4.2.5). */
export class ShovelStatesUnavailable extends ToolError {
  constructor() {
    const detail = 'a shovel has probably crashed on a message with binary properties. The log of the broker names it.'
    super({summary: 'the broker fails to list the states of shovels (500)', detail}, 'unavailable')
  }
}

export interface ShovelList {
  statuses: Shovel[]
  /** The virtual hosts that have shovels, whose states the API may have hidden from an administrator. */
  hiddenVhosts: string[]
}

/** Monitors must get their result even if the broker cannot store a user, as without a majority. */
const maxGrantWaitMs = 5000

/**
 * Lists the shovels of all nodes: `GET /api/shovels[/{vhost}]`. The API omits virtual hosts in which the user has no entry, so
 * an administrator also reads as a temporary user wherever `GET /api/parameters/shovel` shows a shovel. Unlike `list`, it
 * does not shorten the `reason` of a terminated shovel, which may contain the body of a message.
 *
 * @param vhost by default, the shovels of all virtual hosts and the static ones are listed
 * @throws PluginDisabled (69) if rabbitmq_shovel_management is disabled
 * @throws ShovelStatesUnavailable (69)
 */
export async function listVerbatim(client: HttpClient, vhost?: string): Promise<ShovelList> {
  const statuses = await listIn(vhost, (name) => listStatuses(client, name))
  if (!session.isAdministrator(await session.whoami(client))) return {statuses, hiddenVhosts: []}
  const definedIn = new Set((await listDefined(client, vhost)).map((shovel) => shovel.vhost))
  const unlisted = await listUnlisted(client, [...definedIn.difference(new Set(statuses.map((each) => each.vhost)))])
  return {statuses: [...statuses, ...unlisted.statuses], hiddenVhosts: unlisted.hiddenVhosts}
}

/** Reads as a temporary user in those of the virtual hosts in which the caller has no entry. */
async function listUnlisted(client: HttpClient, vhosts: readonly string[]): Promise<ShovelList> {
  const accesses = await mapConcurrently(vhosts, async (vhost) => {
    const maxWaitMs = Math.min(maxGrantWaitMs, client.remainingMs / 2)
    return {vhost, access: await client.holdAccess(vhost, {rights: 'none', maxWaitMs}).catch(ignoreError(ToolError))}
  })
  const held = accesses.flatMap(({vhost, access}) => (typeof access === 'object' ? {vhost, ...access} : []))
  const viewed = new Set(held.map(({vhost}) => vhost))
  const hiddenVhosts = accesses.flatMap(({vhost, access}) => (access === 'lasting' || viewed.has(vhost) ? [] : vhost))
  if (viewed.size === 0) return {statuses: [], hiddenVhosts}
  const isComplete = (statuses: Shovel[]) =>
    held.every(({vhost, isNew}) => !isNew || statuses.some((status) => status.vhost === vhost))
  const statuses = await pollThroughLag(client, () => listStatuses(client.viewing([...viewed]), undefined), isComplete)
  return {statuses: statuses.filter(({vhost}) => vhost !== undefined && viewed.has(vhost)), hiddenVhosts}
}

const listIn = async <T extends {vhost?: string}>(vhost: string | undefined, list: (vhost?: string) => Promise<T[]>) =>
  (await listInVhostOrAll(vhost, list)).filter((item) => vhost === undefined || item.vhost === vhost)

const listStatuses = (client: HttpClient, vhost: string | undefined): Promise<Shovel[]> =>
  client.list<Shovel>(toListPath('shovels', vhost), {}, {name: 'string', vhost: 'string?', node: 'string'}).catch(
    translateStatus({
      404: () => new PluginDisabled('shovels', 'rabbitmq_shovel_management'),
      500: () => new ShovelStatesUnavailable(),
    }),
  )

/** Like `listVerbatim`, without message data in the `reason` of a shovel. */
export async function list(client: HttpClient, vhost?: string): Promise<ShovelList> {
  const {statuses, hiddenVhosts} = await listVerbatim(client, vhost)
  const shorten = (status: Shovel) =>
    status.reason ? {...status, reason: withoutValues(String(status.reason))} : status
  return {statuses: statuses.map(shorten), hiddenVhosts}
}

/**
 * Lists the dynamic shovels: `GET /api/parameters/shovel[/{vhost}]`. The broker stores a shovel without starting it if the
 * client disconnects while declaring it, or if the shovel supervisor has crashed. It then has no status, and declaring it
 * again unchanged does not start it (4.2.5).
 *
 * @throws HttpError (77) without the policymaker tag
 */
export const listDefined = (client: HttpClient, vhost?: string): Promise<ShovelRef[]> =>
  listIn(vhost, (name) =>
    client.list<ShovelRef>(
      `/parameters${toListPath('shovel', name)}`,
      {columns: 'vhost,name'},
      {vhost: 'string', name: 'string'},
    ),
  )

type ShovelRef = Required<Pick<Shovel, 'vhost' | 'name'>>

export type ShovelDefinition = JsonObject

/**
 * Returns the URI of a virtual host in the same cluster, with which a shovel needs no password.
 *
 * @param username for the protocol `local`, which otherwise logs in as `guest`
 */
export const toLocalUri = (vhost: string, username?: string) =>
  `amqp://${username === undefined ? '' : `${encodeURIComponent(username)}@`}/${encodeURIComponent(vhost)}`

/**
 * Creates or replaces a dynamic shovel: `PUT /api/parameters/shovel/{vhost}/{name}`. If the broker rejects it (400) or
 * fails to start it (500), any shovel of that name is deleted. `POST /api/definitions` is only a fallback for an
 * administrator who cannot get a temporary user, because an import makes the broker garbage-collect all its processes.
 *
 * @throws ToolError (69) if the shovel plugin is disabled or the broker rejects the shovel
 * @throws UnknownOutcome if the response was lost and the shovel may have run already
 */
export async function start(client: HttpClient, vhost: string, name: string, value: ShovelDefinition): Promise<void> {
  const parameterPath = path`/parameters/shovel/${vhost}/${name}`
  // The shovel may have finished and deleted itself, and a retry would run it again.
  const outcomeIfLost = async () => ((await isDefined(client, vhost, name)) ? 'done' : 'unknown')
  try {
    await client.put(parameterPath, {value}, {outcomeIfLost}).catch(async (error) => {
      if (!lacksVhostAccess(error) || !session.isAdministrator(await session.whoami(client))) throw error
      await client.post('/definitions', {parameters: [{vhost, component: 'shovel', name, value}]}, {outcomeIfLost})
    })
  } catch (error) {
    // The broker stores the parameter first (seen on 4.2.5), and would start the shovel when a node restarts.
    if (HttpError.is(error, 400, 500)) await remove(client, vhost, name).catch(ignoreError(ToolError))
    // Unlike an import, a PUT does not reveal the reason.
    if (HttpError.is(error, 500))
      throw new ToolError(
        `the broker failed to start a shovel (500). If its log says noproc, ${crashedSupervisorAdvice}`,
        'unavailable',
        {cause: error},
      )
    throw HttpError.is(error, 400)
      ? new ToolError(explainRejection(error.reason), 'unavailable', {cause: error.cause})
      : error
  }
}

/** 4.3 responds with 404 for the virtual host in the path, and the shovel plugin with 400 for one in a URI. */
const lacksVhostAccess = (error: unknown) =>
  HttpError.is(error, 401, 403, 404) || (HttpError.is(error, 400) && error.reason.includes('may not connect to vhost'))

/**
 * A long outage or network partition of one node can crash the shovel supervisor of any node, which is not restarted. After
 * a restart of only that node, the others may still call its old supervisor (seen on 4.2.5).
 */
const crashedSupervisorAdvice =
  'a shovel supervisor has crashed: restart the nodes one at a time, or disable and enable the shovel plugins on each.'

/**
 * Creates or replaces dynamic shovels, given as runtime parameters: `POST /api/definitions` (administrators only).
 *
 * @throws ToolError (69) if the broker rejects one or cannot start it
 */
export async function importAll(client: HttpClient, shovels: readonly JsonObject[]): Promise<void> {
  await bulk.create(client, 'parameters', shovels).catch((error) => {
    throw HttpError.is(error, 400)
      ? new ToolError(explainRejection(error.reason), 'unavailable', {cause: error})
      : error
  })
}

function explainRejection(reason: string): string {
  if (reason.includes('component shovel not found'))
    return 'this requires the shovel plugin: to enable it, run: rabbitmq-plugins enable rabbitmq_shovel'
  if (reason.startsWith('{noproc,'))
    return `the broker failed to start a shovel (noproc), because ${crashedSupervisorAdvice}`
  return `the broker rejected the shovel: ${reason.trim()}`
}

/** Whether a dynamic shovel exists: `GET /api/parameters/shovel/{vhost}/{name}`. */
export const isDefined = async (client: HttpClient, vhost: string, name: string): Promise<boolean> =>
  (await findParameter(client, vhost, name)) !== undefined

function findParameter(
  client: HttpClient,
  vhost: string,
  name: string,
): Promise<{value?: ShovelDefinition} | undefined> {
  const find = () => ignoreNotFound(client.get<{value?: ShovelDefinition}>(path`/parameters/shovel/${vhost}/${name}`))
  // The broker looks a parameter up twice, and responds with 500 if a shovel deletes itself in between (3.10.8, 4.2.5).
  return find().catch(onStatus([500], find))
}

/**
 * Deletes a dynamic shovel: `DELETE /api/parameters/shovel/{vhost}/{name}`, which ignores that a shovel is protected.
 *
 * @param check receives the definition, and throws to prevent the deletion
 * @throws ShovelNotFound (69)
 */
export async function remove(
  client: HttpClient,
  vhost: string,
  name: string,
  check?: (definition: ShovelDefinition) => void,
): Promise<void> {
  // On 4.x `/shovels/vhost/{vhost}/{name}` responds with 204 to an unknown name, and restarts a shovel whose name
  // contains `/restart`.
  const parameter = await findParameter(client, vhost, name)
  if (!parameter) throw new ShovelNotFound(name)
  check?.(parameter.value ?? {})
  try {
    await client.delete(path`/parameters/shovel/${vhost}/${name}`)
  } catch (error) {
    // 3.10.8 responds with 500 if the shovel deletes itself at the same time.
    if (HttpError.is(error, 404, 500) && !(await isDefined(client, vhost, name))) throw new ShovelNotFound(name)
    throw error
  }
}

/**
 * Restarts a dynamic shovel: `DELETE /api/shovels/vhost/{vhost}/{name}/restart`.
 *
 * @throws ShovelNotFound (69), PluginDisabled (69)
 * @throws ToolError (69) if the shovel exists but the API does not report its state
 */
export async function restart(client: HttpClient, vhost: string, name: string): Promise<void> {
  const attempt = () =>
    client
      .delete(path`/shovels/vhost/${vhost}/${name}/restart`, {outcomeIfLost: 'unknown'})
      // An unknown path allows only GET.
      .catch(translateStatus({405: () => new PluginDisabled('shovels', 'rabbitmq_shovel_management')}))
      .catch(ignoreStatus(404))
  if (await attempt()) return
  if (!(await isDefined(client, vhost, name))) throw new ShovelNotFound(name)
  const access = await client.holdAccess(vhost, {rights: 'all'})
  if (typeof access === 'object' && (await pollThroughLag(client, attempt, Boolean))) return
  if (access !== 'unavailable')
    throw new ToolError(`shovel '${name}' runs on no node: delete it and declare it again.`, 'unavailable')
  const user = await session.whoami(client)
  const message = `the state of shovel '${name}' is not visible: either it failed to start, or user '${user.name}' has no permissions in its virtual host.`
  throw new ToolError(message, 'unavailable', {cause: new MissingPermission(client.url, vhost, message)})
}
