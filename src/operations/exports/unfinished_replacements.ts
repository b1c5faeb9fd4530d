import {describeOwner} from '../../client/api/definitions/items.ts'
import {ToolError} from '../../lib/errors.ts'
import type {JsonObject} from '../../lib/json.ts'
import {formatList} from '../../lib/text.ts'
import {isEmptyJournal, type StoredJournal} from '../replace/journal.ts'
import {listJournalsIn} from './journals.ts'
import {listDivertedOwners} from './own_objects.ts'

// During a replacement, the broker may lack the queue or exchange, and its shovels.

function listJournaled({journal, hasUnknownFormat}: StoredJournal): JsonObject[] {
  if (isEmptyJournal(journal) && !hasUnknownFormat) return []
  return journal.items.length > 0 ? journal.items.map(({vhost, name}) => ({vhost, name})) : [{vhost: journal.vhost}]
}

/**
 * Returns a predicate, such as `dates from an unfinished replacement of …`, if definitions were read during one.
 *
 * @param definitions with rmqctl's own objects, and the journals under `global_parameters`
 * @param onlyVhost the only virtual host that counts
 */
export function describeUnfinished(definitions: JsonObject, onlyVhost?: string): string | undefined {
  const journaled = listJournalsIn(definitions).flatMap(listJournaled)
  const names = [...listDivertedOwners(definitions), ...journaled]
    .map(({name, vhost = onlyVhost ?? null}) => ({name, vhost}))
    .filter(({vhost}) => vhost === (onlyVhost ?? vhost))
    .map(({name, vhost}) => (name === undefined ? `objects in vhost '${vhost}'` : describeOwner({name, vhost})))
  if (names.length === 0) return undefined
  return `dates from an unfinished replacement of ${formatList([...new Set(names)], 10)}, so queues, exchanges, bindings or shovels may be missing`
}

const outcomes = {
  export: ['the export was written', 'Export again when the replacement has finished, or after apply --abort.'],
  import: ['the file was imported', 'Check these, or import another export.'],
}

/** Call it after an export or an import. @throws ToolError (3) if `describeUnfinished` finds a replacement */
export function assertNoReplacement(definitions: JsonObject, action: keyof typeof outcomes, onlyVhost?: string): void {
  const [outcome, advice] = outcomes[action]
  const problem = describeUnfinished(definitions, onlyVhost)
  if (problem) throw new ToolError(`${outcome}, but ${problem}. ${advice}`, 'partial')
}
