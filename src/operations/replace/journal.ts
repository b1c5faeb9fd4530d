import * as parameters from '../../client/api/parameters.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {compareBytes} from '../../lib/byte_order.ts'
import {ignoreStatus} from '../../lib/errors.ts'
import {isObject, type Json} from '../../lib/json.ts'
import {formatList} from '../../lib/text.ts'
import {escapeLineForTerminal} from '../../output/terminal.ts'
import {type ChecksumStore, computeChecksum, createPolicyStore, createUserStore} from '../checksums.ts'
import {journalPrefix} from '../temporary.ts'
import type {ReplacementItem} from './item.ts'
import {decodeJournal} from './journal_encoding.ts'
import {isJournal, isJournalName, isName} from './journal_schema.ts'

/**
 * The journal of a replacement, stored before the first change. Its field names are a persistent format. Every
 * policymaker can read and write it, so it must hold no secret, and must pass `isVerified` before it is acted on.
 */
export type Journal = {
  vhost: string
  items: ReplacementItem[]
  /**
   * `limit` is the user's previous connection limit (`null` for none). It is recorded just before the user is blocked,
   * and removed once it is restored.
   */
  blockedUsers: {user: string; limit?: Json}[]
  /** The default queue type to set on the virtual host after all `items` are replaced, before users are unblocked. */
  defaultType?: string | undefined
  /** Whether shovels may be missing: those that use the replaced queues are deleted, and recreated at the end. */
  hasStoppedShovels?: boolean | undefined
  /**
   * The `Lease.owner` of the last writer. Every command writes before its first change, so a new ID means a takeover.
   */
  owner?: number
}

/** A journal and the name of its global parameter, which is also the name of its lease and its checksum store. */
export interface StoredJournal {
  name: string
  journal: Journal
  /** Set if the journal was deleted, and has been rebuilt from the temporary queues but not stored yet. */
  isReconstructed?: true
  /** Set if this version of rmqctl cannot interpret the parameter. `journal` then has only the virtual host. */
  hasUnknownFormat?: true
}

/** A global parameter that is named like a journal, but is invalid or unverified. */
export interface UnusableJournal {
  name: string
  /** The arguments of the rmqctl command to suggest to the user, such as `['clear_global_parameter', name]`. */
  command: string[]
  /** What is wrong with the parameter, as a sentence that starts in lower case and has no final period. */
  problem: string
}

/**
 * Fetches the global parameters that are named like journals: `GET /api/global-parameters`. The result is empty for users
 * who may not read global parameters; they cannot write a journal either.
 */
export const fetchJournalParameters = async (client: HttpClient): Promise<parameters.GlobalParameter[]> =>
  (await parameters.listGlobalByPrefix(client, journalPrefix).catch(ignoreStatus(401, 403))) ?? []

/** Reads the journals of replacements with `fetchJournalParameters`, sorted by name. */
export async function readJournals(
  client: HttpClient,
): Promise<{journals: StoredJournal[]; unusable: UnusableJournal[]}> {
  const candidates = await fetchJournalParameters(client)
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

/** Parses a global parameter, or returns `undefined` if it is no journal. */
export function parseJournal(name: string, value: Json): StoredJournal | undefined {
  if (!isJournalName(name) || !isObject(value) || !isName(value.vhost)) return undefined
  const journal = decodeJournal(value)
  if (isJournal(journal)) return {name, journal: journal as Journal}
  return {name, journal: {vhost: value.vhost, items: [], blockedUsers: []}, hasUnknownFormat: true}
}

/** Lists the journals of replacements without verifying them: one may be forged, or have an unknown format. */
export const listJournals = async (client: HttpClient): Promise<StoredJournal[]> =>
  (await readJournals(client)).journals

/** Whether a journal names no queues, exchanges or users, as at the very start and end of a replacement. */
export const isEmptyJournal = ({items, blockedUsers}: Journal): boolean =>
  items.length === 0 && blockedUsers.length === 0

/** Computes a journal's checksum. It omits `owner`, which does not affect what resuming the replacement does. */
export const checksumOf = ({name, journal}: StoredJournal): string =>
  computeChecksum({...journal, name, owner: undefined})

/**
 * Returns the store of a journal's checksum: normally a policy, but a user if the journal asks for changes that only
 * administrators may make, so that a policymaker cannot forge it.
 */
export const checksumStoreOf = (client: HttpClient, {name, journal}: StoredJournal): ChecksumStore =>
  journal.blockedUsers.length > 0 ||
  journal.defaultType !== undefined ||
  journal.items.some((item) => item.topicPermissions)
    ? createUserStore(client, name)
    : createPolicyStore(client, journal.vhost, name)

/** Whether a journal is empty or matches its stored checksum. */
export async function isVerified(client: HttpClient, stored: StoredJournal): Promise<boolean> {
  if (stored.hasUnknownFormat) return false
  return isEmptyJournal(stored.journal) || (await checksumStoreOf(client, stored).read()).includes(checksumOf(stored))
}

/**
 * Returns `stored` or a newer version of it that passes `isVerified`, or else `undefined`. After a mismatch, the
 * journal is reread, because a running replacement may just have updated it.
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

export const stoppedShovelsWarning =
  'shovels that use the replaced queues may be missing: apply the definitions files with --only parameters to restore them'
