import type {HttpClient} from '../../../client/http/client.js'
import {ignoreStatus} from '../../../lib/errors.js'
import {quoteName} from '../../recreate/journal.js'
import {describeUnmanagedShovel, listShovels, mustStop, type Shovel, usesItem} from '../../recreate/shovels.js'
import {parameter} from '../kinds/index.js'
import {type DefinitionItem, keyOf} from '../kinds/kind.js'
import {toResourceRef} from './live_state.js'
import {type Change, replacesQueue, withEffects} from './plan.js'

/**
 * Finds the shovels that are deleted while a queue is replaced. After an interruption, only a definitions file can
 * restore one, so any other shovel is a blocker.
 *
 * @param listedItems the objects that the files list, even if they need no change
 * @returns also notes about shovels that may reach such a queue over the network; they are left alone
 */
export async function analyseShovels(
  client: HttpClient,
  listedItems: readonly DefinitionItem[],
  changes: readonly Change[],
): Promise<{changes: readonly Change[]; notes: string[]}> {
  const replacements = changes.filter(replacesQueue)
  if (replacements.length === 0) return {changes, notes: []}
  const queues = replacements.map(({item}) => toResourceRef(item))
  // The preflight check refuses a user who may not list shovels.
  const shovels = (await listShovels(client, queues).catch(ignoreStatus(401, 403))) ?? []
  const managedKeys = new Set([...listedItems, ...changes].map(({kind, item}) => keyOf(kind, item)))
  const notes: string[] = []
  const isManaged = ({vhost, component, name}: Shovel) => managedKeys.has(keyOf(parameter, {vhost, component, name}))
  const withShovels = (change: Change): Change => {
    const item = {kind: 'queue', ...toResourceRef(change.item)} as const
    for (const {vhost, name} of shovels.filter((shovel) => usesItem(shovel, item, 'remote') && !mustStop(shovel, item)))
      notes.push(
        `the shovel ${quoteName(name)} in vhost ${quoteName(vhost)} has a remote end with the names of the queue ${quoteName(item.name)}: if its URI leads to this cluster, delete it before the queue is replaced`,
      )
    const stopped = shovels.filter((shovel) => mustStop(shovel, item))
    const managed = stopped.filter(isManaged).map(({vhost, name}) => ({vhost, name}))
    const unmanaged = stopped.find((shovel) => !isManaged(shovel))
    const blocker = change.blocker ?? (unmanaged && describeUnmanagedShovel(unmanaged, item))
    return withEffects({...change, blocker}, managed.length > 0 ? {shovels: managed} : {})
  }
  return {changes: changes.map((change) => (replacesQueue(change) ? withShovels(change) : change)), notes}
}
