import * as parameters from '../../client/api/parameters.js'
import type {HttpClient} from '../../client/http/client.js'
import {compareBytes} from '../../lib/byte_order.js'
import {ignoreStatus} from '../../lib/errors.js'
import {isObject, type Json} from '../../lib/json.js'
import {formatList} from '../../lib/text.js'
import {escapeLineForTerminal} from '../../output/terminal.js'
import {type ChecksumStore, computeChecksum, createPolicyStore, createUserStore} from '../checksums.js'
import type {ReplacementItem} from './item.js'
import {isJournal, isJournalName, isName} from './journal_schema.js'

/**
 * The record from which a later rmqctl command can finish an interrupted replacement of queues and exchanges. It is stored
 * on the broker as a global parameter before the first change, so the field names are a persistent format. Every policymaker
 * can read and write it: it must hold no secret, and must be verified before it is acted on; see `isVerified`.
 */
export type Journal = {
  /** The virtual host of the queues and exchanges being replaced. It also contains the replacement's lock queue (`Lease`). */
  vhost: string
  items: ReplacementItem[]
  /**
   * The users to keep from connecting during the replacement, with `max-connections: 0`. `limit` is a user's previous
   * connection limit (`null` for none). It is recorded just before the user is blocked, and removed once it is
   * restored.
   */
  blockedUsers: {user: string; limit?: Json}[]
  /** The default queue type to set on the virtual host after all `items` are replaced, before users are unblocked. */
  defaultType?: string | undefined
  /**
   * Whether shovels may be missing: the replacement deletes those that use the queues being replaced, and recreates them at
   * the end.
   */
  hasStoppedShovels?: boolean | undefined
  /**
   * The random ID (`Lease.owner`) of the rmqctl command that last wrote the journal. Every command writes the journal
   * before its first change, so a different ID means that another command has taken over the replacement.
   */
  owner?: number
}

/**
 * A replacement's `Journal` and the name of the global parameter that holds it. The replacement's lock queue (`Lease`), and
 * the user or policy that stores the journal's checksum, have the same name.
 */
export interface StoredJournal {
  name: string
  journal: Journal
  /** Set if the journal was deleted, and has been rebuilt from the temporary queues but not stored yet. */
  isReconstructed?: true
  /** Set if this version of rmqctl cannot interpret the parameter. `journal` then has only the virtual host. */
  hasUnknownFormat?: true
}

/**
 * A global parameter that is named like a journal, but is invalid or unverified, and what to tell the user about it.
 */
export interface UnusableJournal {
  name: string
  /** The arguments of the rmqctl command to suggest to the user, such as `['clear_global_parameter', name]`. */
  command: string[]
  /** What is wrong with the parameter, as a sentence that starts in lower case and has no final period. */
  problem: string
}

export const journalPurpose = 'replacing'
export const journalPrefix = `rmqctl-${journalPurpose}-`

/**
 * Reads the journals of active and interrupted replacements, sorted by name: `GET /api/global-parameters`. The result is
 * empty for users who may not read global parameters; they cannot write a journal either.
 */
export async function readJournals(
  client: HttpClient,
): Promise<{journals: StoredJournal[]; unusable: UnusableJournal[]}> {
  const candidates = (await parameters.listGlobalByPrefix(client, journalPrefix).catch(ignoreStatus(401, 403))) ?? []
  const journals: StoredJournal[] = []
  const unusable: UnusableJournal[] = []
  for (const {name, value} of candidates.sort((a, b) => compareBytes(a.name, b.name))) {
    const stored = parseJournal(name, value)
    if (stored) journals.push(stored)
    else
      unusable.push({
        name,
        command: ['clear_global_parameter', name],
        problem: `the global parameter ${quoteName(name)} is not a valid journal`,
      })
  }
  return {journals, unusable}
}

/**
 * Parses a global parameter as the journal of a replacement. Returns `undefined` if its name or its `vhost` field is
 * invalid, and sets `hasUnknownFormat` if any other field is.
 */
function parseJournal(name: string, value: Json): StoredJournal | undefined {
  if (!isJournalName(name) || !isObject(value) || !isName(value.vhost)) return undefined
  if (isJournal(value)) return {name, journal: value as Journal}
  return {name, journal: {vhost: value.vhost, items: [], blockedUsers: []}, hasUnknownFormat: true}
}

/**
 * Lists the journals (progress records) of active and interrupted queue and exchange replacements, without verifying them:
 * any policymaker may have forged one, and another rmqctl version may have used an unknown format.
 */
export const listJournals = async (client: HttpClient): Promise<StoredJournal[]> =>
  (await readJournals(client)).journals

/** Whether a journal names no queues, exchanges or users, as at the very start and end of a replacement. */
export const isEmptyJournal = ({items, blockedUsers}: Journal): boolean =>
  items.length === 0 && blockedUsers.length === 0

/**
 * Computes the checksum by which a forged journal is detected. It covers the name and all fields but `owner`, which does not
 * affect what resuming the replacement does.
 */
export const checksumOf = ({name, journal}: StoredJournal): string =>
  computeChecksum({...journal, name, owner: undefined})

/**
 * Returns where a journal's checksum is stored on the broker, normally in a policy. If the replacement blocks users or
 * sets the default queue type, which only administrators may do, it is stored in a RabbitMQ user instead. A policymaker
 * cannot create users, and so cannot forge a journal that asks for these changes.
 */
export const checksumStoreOf = (client: HttpClient, {name, journal}: StoredJournal): ChecksumStore =>
  journal.blockedUsers.length > 0 || journal.defaultType !== undefined
    ? createUserStore(client, name)
    : createPolicyStore(client, journal.vhost, name)

/**
 * Whether a journal is empty or matches its stored checksum. Any policymaker can write a journal, but storing the checksum
 * needs the rights for the changes that the journal describes; see `checksumStoreOf`.
 */
export async function isVerified(client: HttpClient, stored: StoredJournal): Promise<boolean> {
  if (stored.hasUnknownFormat) return false
  return isEmptyJournal(stored.journal) || (await checksumStoreOf(client, stored).read()).includes(checksumOf(stored))
}

/**
 * Returns `stored` or a newer version of it that passes `isVerified`, or else `undefined`. After a mismatch, the
 * journal is reread, because a running replacement may just have updated it and its checksum. Up to `retries` newer
 * versions are checked.
 */
export async function findVerified(
  client: HttpClient,
  stored: StoredJournal,
  retries = 5,
): Promise<StoredJournal | undefined> {
  if (await isVerified(client, stored)) return stored
  const latest = (await listJournals(client)).find(({name}) => name === stored.name)
  if (!latest || retries === 0 || checksumOf(latest) === checksumOf(stored)) return undefined
  return findVerified(client, latest, retries - 1)
}

/** Quotes a name from a journal, so that it cannot add a line to the output. */
export const quoteName = (name: string): string => `'${escapeLineForTerminal(name)}'`

/** Describes the work that a journal records, such as `the replacement of 'orders' and 'invoices' in vhost '/'`. */
export function describeJournal({vhost, items}: Journal): string {
  const names = items.map(({name}) => quoteName(name))
  return `the replacement of ${formatList(names, 3) || 'objects'} in vhost ${quoteName(vhost)}`
}

/** Explains why the journal of a replacement or a restart is refused, and what to do, without a final period. */
export const describeUnknownFormat = (name: string): string =>
  `the journal '${name}' has an unknown format: finish its run with the version of rmqctl that wrote it or, if it is forged, delete it with clear_global_parameter`

/**
 * The warning that shovels may be missing, because a queue replacement deleted them and may not have recreated them.
 * The text has no final full stop.
 */
export const stoppedShovelsWarning =
  'shovels that use the replaced queues may be missing: apply the definitions files with --only parameters to restore them'
