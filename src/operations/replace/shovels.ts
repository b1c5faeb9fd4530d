import * as bulk from '../../client/api/definitions/bulk.ts'
import * as parameters from '../../client/api/parameters.ts'
import * as shovels from '../../client/api/shovels.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {ignoreError, ToolError, UnknownOutcome} from '../../lib/errors.ts'
import type {JsonObject} from '../../lib/json.ts'
import {awaitAll} from '../../lib/parallel.ts'
import {poll} from '../../lib/poll.ts'
import {removeShovel, waitForEarlierShovel} from '../messages/move/shovel.ts'
import type {ResourceRef} from '../state/counts.ts'
import {toEnd} from '../state/shovels.ts'
import {generateMoveName, isTemporary, temporaryObjectName, toMoveNamePattern} from '../temporary.ts'
import type {ItemRef} from './item.ts'
import {quoteName} from './journal.ts'

/** The runtime parameter of a dynamic shovel. Its value may contain passwords. */
export type ShovelParameter = parameters.Parameter

/**
 * Lists the dynamic shovels of all virtual hosts that the user can see: `GET /api/parameters/shovel`.
 *
 * @throws ToolError (69) if one in a virtual host of `objects` is too large to read. Elsewhere, it is omitted.
 */
export async function listShovels(client: HttpClient, objects: readonly ResourceRef[]): Promise<ShovelParameter[]> {
  const requiredVhosts = objects.map(({vhost}) => vhost)
  return parameters.list(client, requiredVhosts, 'shovel')
}

const isSameShovel = (a: ResourceRef) => (b: ResourceRef) => a.vhost === b.vhost && a.name === b.name

/**
 * Whether an end of a shovel is the queue `item` or its temporary queue, judging by name and virtual host.
 *
 * @param location which URIs count: `local` ones have no host, and so lead to this cluster
 */
export function usesItem(shovel: Pick<ShovelParameter, 'value'>, item: ItemRef, location: 'local' | 'remote'): boolean {
  const names: unknown[] = item.kind === 'queue' ? [item.name, temporaryObjectName(item)] : []
  return [toEnd(shovel, 'src'), toEnd(shovel, 'dest')]
    .flatMap(({queue, locations}) => (names.includes(queue) ? locations : []))
    .some(({address, vhost}) => vhost === item.vhost && (address === '') === (location === 'local'))
}

const isTemporaryShovel = (shovel: ShovelParameter, {vhost}: ItemRef) =>
  shovel.vhost === vhost && isTemporary(shovel.name)

/** Whether a shovel must be stopped, because it would redeclare the missing queue with its own settings. */
export const mustStop = (shovel: ShovelParameter, item: ItemRef): boolean =>
  !isTemporaryShovel(shovel, item) && usesItem(shovel, item, 'local')

/**
 * Explains that the queue `item` cannot be replaced because a shovel that is not in the definitions files uses it. The
 * text says how to delete and restore the shovel by hand, and ends in a command.
 */
export function describeUnmanagedShovel(client: HttpClient, {vhost, name}: ResourceRef, item: ItemRef): string {
  const command = client.formatCommand(['clear_parameter', '-p', vhost, 'shovel', name])
  return `the shovel ${quoteName(name)} uses the queue ${quoteName(item.name)}, and no definitions file of this command could restore it: save its value from list_parameters, delete it, and restore it afterwards with set_parameter. To delete it once it is saved, run: rmqctl ${command}`
}

/**
 * Lists the shovels that must be deleted while the queues in `items` are replaced.
 *
 * @throws ToolError (2) if one of them is not among the `planned` deletions
 */
export async function listShovelsToStop(
  client: HttpClient,
  items: readonly ItemRef[],
  planned: readonly ResourceRef[],
): Promise<ShovelParameter[]> {
  if (!items.some(({kind}) => kind === 'queue')) return []
  const result: ShovelParameter[] = []
  for (const shovel of await listShovels(client, items)) {
    const item = items.find((each) => mustStop(shovel, each))
    if (!item) continue
    if (!planned.some(isSameShovel(shovel)))
      throw new ToolError(describeUnmanagedShovel(client, shovel, item), 'differs')
    result.push(shovel)
  }
  return result
}

/** Recreates the shovels that were deleted for a replacement, unless they exist again. Requires the administrator tag. */
export async function restoreShovels(client: HttpClient, stoppedShovels: readonly ShovelParameter[]): Promise<void> {
  const liveShovels = stoppedShovels.length > 0 ? await listShovels(client, []) : []
  const missingShovels = stoppedShovels.filter((shovel) => !liveShovels.some(isSameShovel(shovel)))
  // An administrator can import a shovel without permissions in its virtual host.
  if (missingShovels.length > 0) await bulk.create(client, 'parameters', missingShovels)
}

const probeTimeoutMs = 30_000

/**
 * Proves that the broker can run a shovel: the plugin may be enabled although its supervisor is dead (seen on 4.2.5).
 * With `src-delete-after: 0`, the shovel deletes itself once it has connected. It is named after `queue`, so that
 * `finishPendingMoves` finds it after an interruption.
 *
 * @throws ToolError (69) if the shovel has not ended after 30 seconds
 */
export async function runTestShovel(client: HttpClient, queue: ResourceRef): Promise<void> {
  const {vhost} = queue
  const name = generateMoveName(queue)
  const uri = shovels.toLocalUri(vhost)
  const definition = {
    'src-uri': uri,
    'src-exchange': 'amq.direct',
    'src-exchange-key': name,
    'src-delete-after': 0,
    'dest-uri': uri,
    // 3.8.19 crashes on a count of 0 if the shovel may reconnect.
    'reconnect-delay': 0,
  }
  await shovels.start(client, vhost, name, definition).catch((error) => {
    // After a timeout, the shovel may be missing only because the broker has not created it yet.
    if (!UnknownOutcome.findInCauses(error)?.isSettled) throw error
  })
  const hasEnded = async () => !(await shovels.isDefined(client, vhost, name))
  const wait = () => poll(hasEnded, {until: Boolean, intervalMs: 20, timeoutMs: probeTimeoutMs})
  if (await client.waitFor('a test shovel to start', wait)) return
  await removeShovel(client, {vhost, name})
  throw new ToolError(
    `the broker did not start a test shovel in vhost '${vhost}': check the limits of the virtual host and the broker's log.`,
    'unavailable',
  )
}

/** Waits for the temporary shovels left running on the queues or their temporary queues, and deletes them. */
export async function finishPendingMoves(client: HttpClient, items: readonly ItemRef[]): Promise<void> {
  if (!items.some(({kind}) => kind === 'queue')) return
  const isPending = (shovel: ShovelParameter) =>
    items
      .filter((item) => item.kind === 'queue' && isTemporaryShovel(shovel, item))
      .some((item) => usesItem(shovel, item, 'local') || toMoveNamePattern(item).test(shovel.name))
  await awaitAll((await listShovels(client, [])).filter(isPending).map((shovel) => finishMove(client, shovel)))
}

async function finishMove(client: HttpClient, {vhost, name, value}: ShovelParameter): Promise<void> {
  const source = {vhost, name: String((value as JsonObject)['src-queue'])}
  await waitForEarlierShovel(client, name, source).catch(ignoreError(ToolError))
  await removeShovel(client, {vhost, name})
}
