import {getItems, getKey, identityFields, mapItems} from '../../client/api/definitions/items.ts'
import {isTemporary as isTemporaryGrant} from '../../client/api/permissions/marker.ts'
import {groupValues, mapValues} from '../../lib/collections.ts'
import {isObject, type JsonObject, omitFields} from '../../lib/json.ts'
import {isRmqctlObject, markerName, temporaryObjectName, temporaryPolicyPrefix} from '../temporary.ts'
import {unblockUsers} from './journals.ts'

// The objects that rmqctl creates for one command or one migration, as they appear in definitions.

const referenceFields = ['source', 'destination', 'exchange']

const listNames = (item: JsonObject): string[] =>
  ['name', 'user', ...referenceFields].map((field) => item[field]).filter((name) => typeof name === 'string')

/** Whether an item has, or refers to, a name that rmqctl reserves. Plans neither read nor write such items. */
export const isInternalItem = (item: JsonObject): boolean =>
  isTemporaryGrant(item) || listNames(item).some(isRmqctlObject)

/**
 * Whether rmqctl has created an item. A backup must keep a person's `rmqctl-migrate-admin`, so a reserved prefix is not
 * enough. Only the marker of a migration and parameters, which have a `value`, need no generated part in their names.
 */
export const isOwnItem = (item: JsonObject): boolean =>
  isTemporaryGrant(item) ||
  listNames(item)
    .filter((name) => isRmqctlObject(name) || name.startsWith(temporaryPolicyPrefix))
    .some((name) => /-[0-9a-f]{8}/.test(name) || name === markerName || 'value' in item)

/** Lists the fields in which a binding or a topic permission has the temporary object of a replacement, not its own. */
function listDivertedFields(item: JsonObject): string[] {
  const fields = referenceFields.filter((field) => /^rmqctl-(queue|exchange)-[0-9a-f]{16}$/.test(String(item[field])))
  return fields.length === 0 || isOwnItem(omitFields(item, fields)) ? [] : fields
}

const listDiverted = (definitions: JsonObject): JsonObject[] =>
  ['bindings', 'topic_permissions']
    .flatMap((category) => getItems(definitions, category))
    .filter((item) => listDivertedFields(item).length > 0)

/** Returns a function that names the replaced object of a diverted field, or the temporary one if the other is missing. */
function createOwnerLookup(definitions: JsonObject): (item: JsonObject, field: string) => string {
  const owners = new Map<string, string>()
  for (const kind of ['queue', 'exchange'] as const)
    for (const {vhost, name} of getItems(definitions, `${kind}s`))
      owners.set(`${temporaryObjectName({kind, name: String(name)})} ${vhost}`, String(name))
  return (item, field) => owners.get(`${item[field]} ${item.vhost}`) ?? String(item[field])
}

/** Gives the bindings and topic permissions of temporary objects back to the queues and exchanges being replaced. */
export function restoreDiverted(definitions: JsonObject): JsonObject {
  if (listDiverted(definitions).length === 0) return definitions
  const findOwner = createOwnerLookup(definitions)
  const restore = (item: JsonObject) => ({
    ...item,
    ...Object.fromEntries(listDivertedFields(item).map((field) => [field, findOwner(item, field)])),
  })
  return mapItems(definitions, {bindings: restore, topic_permissions: restore})
}

/** Returns definitions without the objects of `isOwnItem`, for an export or an import. Lasting exchanges stay. */
export function withoutOwnItems(definitions: JsonObject): JsonObject {
  const restored = restoreDiverted(definitions)
  return mapValues(unblockUsers(restored), (items, category) => {
    if (category === 'vhosts' || !Object.hasOwn(identityFields, category) || !Array.isArray(items)) return items
    const kept = items.filter((item) => !isObject(item) || !isOwnItem(item))
    if (restored === definitions || !kept.every(isObject)) return kept
    // A replacement copies a binding before it deletes the original.
    return groupValues(kept, (item) => getKey(category, item)).map(([first]) => first)
  })
}

/** Lists the queues and exchanges whose temporary objects have bindings or topic permissions of theirs. */
export function listDivertedOwners(definitions: JsonObject): JsonObject[] {
  const diverted = listDiverted(definitions)
  const findOwner = createOwnerLookup(diverted.length > 0 ? definitions : {})
  return diverted.flatMap((item) => listDivertedFields(item).map((field) => ({...item, name: findOwner(item, field)})))
}
