import * as exchanges from '../../client/api/exchanges/index.ts'
import * as queues from '../../client/api/queues/index.ts'
import {assertNotHidden, exists as vhostExists} from '../../client/api/vhosts/access.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {InvalidName, isNoPermission} from '../../lib/errors.ts'
import {isObject} from '../../lib/json.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import {keyOf} from '../../model/topology.ts'
import {toEnd} from '../state/shovels.ts'
import type {MissingEnd, ShovelSnapshot, Snapshot} from './snapshot.ts'

const sides = ['src', 'dest'] as const

/**
 * Finds the first object that each shovel of a snapshot lacks. Only what is not in the snapshot is looked up, because it may be
 * newer, or in another virtual host. `hidden` tells if the user may not see one.
 */
export async function findMissingEnds(
  client: HttpClient,
  snapshot: Snapshot,
): Promise<{missing: MissingEnd[]; hidden: string[]}> {
  const hidden: string[] = []
  if (snapshot.shovels.length === 0) return {missing: [], hidden}
  const listed = {queue: new Set(snapshot.queues.map(keyOf)), exchange: new Set(snapshot.exchanges.map(keyOf))}
  const isListed = (end: MissingEnd) => end.kind !== 'vhost' && listed[end.kind].has(keyOf(end))
  const markHidden = (error: unknown) => {
    if (!(error instanceof InvalidName) && !isNoPermission(error)) throw error
    hidden.push('the sources and destinations of some shovels')
    return undefined
  }
  const missing = await mapConcurrently(snapshot.shovels, async (shovel) => {
    const unlisted = sides.flatMap((side) => findLocalEnd(shovel, side) ?? []).filter((end) => !isListed(end))
    const ends = await Promise.all(unlisted.map((end) => lookUp(client, end).catch(markHidden)))
    return ends.find(Boolean) ?? []
  })
  return {missing: missing.flat(), hidden}
}

/** Returns what must exist at one end of a shovel, unless that may be in another cluster. */
function findLocalEnd(shovel: ShovelSnapshot, side: MissingEnd['side']): MissingEnd | undefined {
  // Without a destination of its own, a shovel publishes to the exchange that a message came from.
  const {localVhost: vhost, queue, exchange = toEnd(shovel, 'src').exchange ?? '', key} = toEnd(shovel, side)
  if (vhost === undefined) return undefined
  const isPredeclared = isObject(shovel.value) && shovel.value[`${side}-predeclared`] === true
  const end = {shovel, side, vhost, isDeclaredAtStart: queue !== undefined && !isPredeclared}
  // A running shovel notices that its source queue is deleted, but not its destination queue (seen on 4.2.5).
  const willDeclare =
    end.isDeclaredAtStart && (side === 'src' || !['running', 'flow', 'blocked'].includes(shovel.state))
  // The default exchange exists wherever its virtual host does.
  if (willDeclare) return {...end, kind: 'exchange', name: ''}
  const name = queue ?? (exchange === '' ? key : undefined)
  return name === undefined ? {...end, kind: 'exchange', name: exchange} : {...end, kind: 'queue', name}
}

/** Returns what is missing, which may be the virtual host, or `undefined` if the object exists. */
async function lookUp(client: HttpClient, end: MissingEnd): Promise<MissingEnd | undefined> {
  const {kind, vhost, name} = end
  await assertNotHidden(client, vhost)
  if (!(await vhostExists(client, vhost))) return {...end, kind: 'vhost', name: vhost}
  const exists = await (kind === 'queue' ? queues.exists : exchanges.findInKnownVhost)(client, vhost, name)
  return exists ? undefined : end
}
