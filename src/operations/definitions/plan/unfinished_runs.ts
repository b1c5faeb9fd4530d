import {compileBytePattern} from '../../../client/api/byte_pattern.js'
import {usesItem} from '../../recreate/block_clients.js'
import {temporaryObjectName} from '../../recreate/item.js'
import type {Journal} from '../../recreate/journal.js'
import {binding, exchange, operatorPolicy, parameter, policy, queue, user, vhost} from '../kinds/index.js'
import type {DefinitionItem} from '../kinds/kind.js'
import type {Change} from './plan.js'

/**
 * Whether a plan concerns the objects of an unfinished replacement, so that the live state is incomplete or a change
 * could lose the messages in a temporary queue.
 *
 * @param listedItems the objects that the files list, even if they need no change
 */
export function concernsRun(
  journal: Journal,
  listedItems: readonly DefinitionItem[],
  changes: readonly Change[],
): boolean {
  return listedItems.some((entry) => refersToItem(journal, entry)) || changes.some((change) => affects(journal, change))
}

/** Whether an object is one of the replaced ones, or is attached to one. */
function refersToItem(journal: Journal, {kind, item}: DefinitionItem): boolean {
  const isReplaced = (type: unknown, name: unknown) =>
    item.vhost === journal.vhost && journal.items.some((replaced) => replaced.kind === type && replaced.name === name)
  if (kind === queue || kind === exchange) return isReplaced(kind.name, item.name)
  if (kind === binding)
    return isReplaced('exchange', item.source) || isReplaced(item.destination_type, item.destination)
  if (kind === parameter)
    return (
      journal.shovels.some(({vhost, name}) => vhost === item.vhost && name === item.name) ||
      journal.items.some((replaced) => usesItem({value: item.value ?? null}, replaced))
    )
  return isReplaced('exchange', item.exchange)
}

function affects(journal: Journal, change: Change): boolean {
  const {kind, action, item, live} = change
  if (kind === vhost) return item.name === journal.vhost && action !== 'update'
  if (change.blockedUsers?.some((name) => journal.keptOut.some((blocked) => blocked.user === name))) return true
  if (kind === user) return journal.keptOut.some((blocked) => blocked.user === item.name)
  if (kind !== policy && kind !== operatorPolicy) return refersToItem(journal, change)
  const names = journal.items.flatMap((replaced) => [replaced.name, temporaryObjectName(replaced)])
  const patterns = [item, live ?? item].map(({pattern}) => String(pattern))
  return item.vhost === journal.vhost && patterns.some((pattern) => mayMatch(pattern, names))
}

function mayMatch(pattern: string, names: readonly string[]): boolean {
  try {
    return names.some(compileBytePattern(pattern))
  } catch {
    return true
  }
}
