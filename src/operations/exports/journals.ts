import {getItems, mapItems} from '../../client/api/definitions/items.ts'
import {isObject, type Json, type JsonObject, omitFields} from '../../lib/json.ts'
import {checksumOf, parseJournal, type StoredJournal} from '../replace/journal.ts'
import {journalPrefix} from '../temporary.ts'

/** rabbitmqctl exports the value of a global parameter as a list of pairs, and null as text (4.2.5). */
function fromCliExport(value: Json): Json {
  if (!Array.isArray(value) || !value.every(Array.isArray)) return value
  const blockedUsers = (entry: JsonObject) => (entry.limit === 'null' ? {...entry, limit: null} : entry)
  return mapItems(Object.fromEntries(value as [string, Json][]), {blockedUsers})
}

/** Lists the journals of replacements in definitions, without verifying them. */
export const listJournalsIn = (definitions: JsonObject): StoredJournal[] =>
  getItems(definitions, 'global_parameters').flatMap(
    ({name, value = null}) =>
      (String(name).startsWith(journalPrefix) && parseJournal(String(name), fromCliExport(value))) || [],
  )

/** A policymaker could otherwise forge a journal, so that a restore unblocks a user. Only administrators can tag a user. */
const hasChecksumIn = (definitions: JsonObject, stored: StoredJournal): boolean =>
  getItems(definitions, 'users').some(
    ({name, tags}) => name === stored.name && String(tags).includes(checksumOf(stored)),
  )

/**
 * Gives the users whom a replacement has blocked their own `max-connections` back.
 *
 * @param verified by default, the journals whose checksums are among the definitions
 */
export function unblockUsers(
  definitions: JsonObject,
  verified = listJournalsIn(definitions).filter((stored) => hasChecksumIn(definitions, stored)),
): JsonObject {
  const blockedUsers = verified.flatMap(({journal}) => journal.blockedUsers)
  const unblock = (user: JsonObject) => {
    const {limit} = blockedUsers.find((blocked) => blocked.user === user.name) ?? {}
    if (limit === undefined || !isObject(user.limits) || user.limits['max-connections'] !== 0) return user
    const others = omitFields(user.limits, ['max-connections'])
    return {...user, limits: limit === null ? others : {...others, 'max-connections': limit}}
  }
  return mapItems(definitions, {users: unblock})
}
