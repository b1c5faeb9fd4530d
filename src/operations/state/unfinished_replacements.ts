import {describeOwner, getItems} from '../../client/api/definitions/items.js'
import * as parameters from '../../client/api/parameters.js'
import type {HttpClient} from '../../client/http/client.js'
import {ignoreStatus, ToolError} from '../../lib/errors.js'
import {isObject, type JsonObject} from '../../lib/json.js'
import {formatList} from '../../lib/text.js'
import {journalPrefix} from '../temporary.js'
import {listDivertedOwners} from './own_objects.js'

// During a replacement, the broker may lack the queue or exchange and its shovels, and may have blocked its users.

/** Reads the journals, which the definitions of one virtual host lack: `GET /api/global-parameters`. */
export const fetchJournals = async (client: HttpClient): Promise<JsonObject[]> =>
  (await parameters.listGlobalByPrefix(client, journalPrefix).catch(ignoreStatus(401, 403))) ?? []

/** Lists the objects that a journal names. A large journal is compressed, and shows only its virtual host. */
function listJournaled({name, value}: JsonObject): JsonObject[] {
  if (!String(name).startsWith(journalPrefix) || !isObject(value) || typeof value.vhost !== 'string') return []
  const {vhost} = value
  const items = getItems(value, 'items').map((item) => ({vhost, name: String(item.name)}))
  return items.length === 0 && (value.compressed || getItems(value, 'blockedUsers').length > 0) ? [{vhost}] : items
}

/**
 * Returns a predicate, such as `dates from an unfinished replacement of …`, if definitions were read during one.
 *
 * @param definitions with rmqctl's own objects, and the journals under `global_parameters`
 * @param onlyVhost the only virtual host that counts
 */
export function describeUnfinished(definitions: JsonObject, onlyVhost?: string): string | undefined {
  const journaled = getItems(definitions, 'global_parameters').flatMap(listJournaled)
  const names = [...listDivertedOwners(definitions), ...journaled]
    .map(({name, vhost = onlyVhost ?? null}) => ({name, vhost}))
    .filter(({vhost}) => vhost === (onlyVhost ?? vhost))
    .map(({name, vhost}) => (name === undefined ? `objects in vhost '${vhost}'` : describeOwner({name, vhost})))
  if (names.length === 0) return undefined
  return `dates from an unfinished replacement of ${formatList([...new Set(names)], 10)}, so it may lack objects and bindings, or block users with a max-connections of 0`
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
