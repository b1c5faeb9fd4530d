import type {HttpClient} from '../../../client/http/client.js'
import {ignoreStatus} from '../../../lib/errors.js'
import {quoteName} from '../../recreate/journal.js'
import {describeUnmanagedShovel, listShovels, mustStop, usesItem} from '../../recreate/shovels.js'
import {parameter, queue} from '../kinds/index.js'
import {type DefinitionItem, keyOf} from '../kinds/kind.js'
import {toResourceRef} from './live_state.js'
import type {Change} from './plan.js'

/**
 * Records the shovels that are deleted while a queue is replaced. After an interruption, only a definitions file can
 * restore one, so any other shovel is a blocker.
 *
 * @param listedItems the objects that the files list, even if they need no change
 * @returns notes about shovels that may reach such a queue over the network; they are left alone
 */
export async function addShovelEffects(
  client: HttpClient,
  listedItems: readonly DefinitionItem[],
  changes: readonly Change[],
): Promise<string[]> {
  const replacements = changes.filter(({kind, action}) => kind === queue && action === 'replace')
  if (replacements.length === 0) return []
  const queues = replacements.map(({item}) => toResourceRef(item))
  // The preflight check refuses a user who may not list shovels.
  const shovels = (await listShovels(client, queues).catch(ignoreStatus(401, 403))) ?? []
  const managedKeys = new Set([...listedItems, ...changes].map(({kind, item}) => keyOf(kind, item)))
  const notes: string[] = []
  for (const change of replacements) {
    const item = {kind: 'queue', ...toResourceRef(change.item)} as const
    for (const {vhost, component, name} of shovels.filter((shovel) => mustStop(shovel, item))) {
      if (managedKeys.has(keyOf(parameter, {vhost, component, name})))
        change.shovels = [...(change.shovels ?? []), {vhost, name}]
      else change.blocker ??= describeUnmanagedShovel({vhost, name}, item)
    }
    for (const {vhost, name} of shovels.filter((shovel) => usesItem(shovel, item, 'remote') && !mustStop(shovel, item)))
      notes.push(
        `the shovel ${quoteName(name)} in vhost ${quoteName(vhost)} has a remote end with the names of the queue ${quoteName(item.name)}: if its URI leads to this cluster, delete it before the queue is replaced`,
      )
  }
  return notes
}
