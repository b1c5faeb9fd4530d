import {isObject, type Json} from '../../../lib/json.ts'
import {kindOf, vhostLimits} from '../kinds/index.ts'
import {categories, type Kind} from '../kinds/kind.ts'
import type {DocumentPath} from '../kinds/values.ts'
import type {ItemFilter} from '../plan/item_filter.ts'
import {valueAt} from './secrets.ts'

/** Whether a document path leads to a field by which `--only` selects an object, such as `queues[0].name`. */
export const isNameField = (path: DocumentPath): boolean =>
  path.length === 3 && ['name', 'component', 'destination', 'user'].includes(String(path[2]))

/**
 * Returns the type of the object that contains `path` if `--only` excludes it, so that the field's references need not
 * be resolved. Returns `undefined` for a field that identifies the object, which is always needed: `--prune` reads the
 * destination of an excluded binding in order to keep that queue.
 *
 * @param document the unvalidated definitions, with the references in its name fields resolved
 */
export function findExcludedKind(filter: ItemFilter, document: Json, path: DocumentPath): Kind | undefined {
  const category = categories.find((each) => each === path[0])
  const item = category && typeof path[1] === 'number' && valueAt(document, path.slice(0, 2))
  if (!category || !isObject(item)) return undefined
  const kind = kindOf(category, item)
  if (isNameField(path) || kind.identity.includes(String(path[2]))) return undefined
  // Limits are selected by their virtual host, which the item may inherit.
  return (kind === vhostLimits ? filter.matchesKind(kind) : filter.matches(kind, item)) ? undefined : kind
}
