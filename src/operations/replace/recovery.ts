import * as exchanges from '../../client/api/exchanges/index.ts'
import * as queues from '../../client/api/queues/index.ts'
import * as session from '../../client/api/session/index.ts'
import * as vhosts from '../../client/api/vhosts/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {ToolError} from '../../lib/errors.ts'
import {toCanonicalJson} from '../../lib/json.ts'
import {escapeLineForTerminal} from '../../output/terminal.ts'
import {temporaryObjectName} from '../temporary.ts'
import {listBlockedUsers} from './block_clients.ts'
import {matchesExchange} from './exchange.ts'
import type {ItemRef, ReplacementItem} from './item.ts'
import {
  checksumOf,
  describeJournal,
  describeUnknownFormat,
  findVerified,
  type Journal,
  quoteName,
  type StoredJournal,
} from './journal.ts'
import {comparedFields, isReplaced} from './queues/definition.ts'

/** The objects that a command's arguments or definitions files cover. */
export interface RunSelection {
  includes(item: ItemRef): boolean
  includesVhost(name: string): boolean
}

/** Whether a command covers one of a journal's items or, if it has none, its virtual host. */
export const selectsRun = ({includes, includesVhost}: RunSelection, {vhost, items}: Journal): boolean =>
  items.length === 0 ? includesVhost(vhost) : items.some(includes)

interface InspectedObject {
  item: ReplacementItem
  exists: boolean
  /** Whether the live object matches the journal's new definition. */
  isReplaced: boolean
  hasTemporaryObject: boolean
}

/** The journal of an unfinished replacement, whether it can be trusted, and the live state of its objects. */
export interface UnfinishedRun extends StoredJournal {
  checksum: string
  /** Why resuming or aborting requires `--trust-journal`, as a clause; `undefined` if it does not. */
  distrustReason: string | undefined
  /** Empty if the virtual host has been deleted. */
  objects: InspectedObject[]
  /** The virtual host for the lease: `journal.vhost`, or any other if that has been deleted. */
  leaseVhost: string
  /** The blocked users whose connection limit is still 0. Empty unless the current user is an administrator. */
  blockedUsers: Journal['blockedUsers']
}

/**
 * Compares a journal with the broker, and distrusts it if it is unverified or names an object outside `selection`.
 *
 * @throws ToolError (77) for a non-administrator, if the journal's virtual host is deleted or inaccessible
 */
export async function inspectRun(
  client: HttpClient,
  listed: StoredJournal,
  selection: RunSelection,
): Promise<UnfinishedRun> {
  const verified = await findVerified(client, listed)
  const stored = verified ?? listed
  const {journal} = stored
  const vhostNames = await vhosts.listNames(client)
  const hasVhost = vhostNames.includes(journal.vhost)
  const caller = await session.whoami(client)
  const isAdministrator = session.isAdministrator(caller)
  if (!hasVhost && !isAdministrator)
    throw new ToolError(
      `${describeJournal(journal)} needs vhost ${quoteName(journal.vhost)}, to which user '${caller.name}' has no access: ask an administrator.`,
      'noPermission',
    )
  return {
    ...stored,
    checksum: checksumOf(stored),
    distrustReason: findDistrustReason(stored, verified !== undefined, selection),
    objects: hasVhost ? await inspectObjects(client, journal) : [],
    leaseVhost: hasVhost ? journal.vhost : (vhostNames[0] ?? journal.vhost),
    blockedUsers: isAdministrator ? await listBlockedUsers(client, journal.blockedUsers) : [],
  }
}

function findDistrustReason(stored: StoredJournal, isVerified: boolean, {includes}: RunSelection) {
  if (stored.isReconstructed) return 'its journal is missing, so check list_user_limits for users that it has blocked'
  if (!isVerified)
    return `its journal cannot be verified: any policymaker may have written it (if it is forged, delete ${quoteName(stored.name)} with clear_global_parameter)`
  const unselected = stored.journal.items.find((item) => !includes(item))
  return (
    unselected &&
    `this command does not select the ${unselected.kind} ${quoteName(unselected.name)} (to resume the replacement, run its command again)`
  )
}

/** Reads whether each queue and exchange in a journal exists, is already replaced, and has a temporary object. */
export async function inspectObjects(client: HttpClient, {vhost, items}: Journal): Promise<InspectedObject[]> {
  const has = (kind: string) => items.some((item) => item.kind === kind)
  const byName = <T extends {name: string}>(objects: T[]) => new Map(objects.map((object) => [object.name, object]))
  const live = {
    queue: byName(has('queue') ? await queues.list(client, vhost, comparedFields) : []),
    exchange: byName(has('exchange') ? await exchanges.list(client, vhost, [...comparedFields, 'internal']) : []),
  }
  return items.map((item) => {
    const [queue, exchange] = [live.queue.get(item.name), live.exchange.get(item.name)]
    return {
      item,
      exists: live[item.kind].has(item.name),
      isReplaced: item.kind === 'queue' ? isReplaced({item, queue}) : matchesExchange(exchange, item.to),
      hasTemporaryObject: live[item.kind].has(temporaryObjectName(item)),
    }
  })
}

/**
 * Describes the changes that a recovery would make, as clauses without control characters.
 *
 * @param isPlanned whether the plan declares an object, which the recovery then does only if that change fails
 */
export function listRecoverySteps(run: UnfinishedRun, isPlanned: (item: ItemRef) => boolean = () => false): string[] {
  if (run.hasUnknownFormat) return ['is refused, because the journal has an unknown format']
  const steps = run.objects.flatMap((object) => listObjectSteps(object, isPlanned(object.item)))
  for (const {user, limit} of run.blockedUsers)
    steps.push(`unblocks user '${user}' (max-connections: 0 → ${limit ?? 'none'})`)
  steps.push('deletes the journal and its temporary objects')
  return steps.map(escapeLineForTerminal)
}

function listObjectSteps({item, exists, hasTemporaryObject}: InspectedObject, isPlanned: boolean): string[] {
  const steps: string[] = []
  const subject = `${item.kind} '${item.name}'`
  const contents = item.kind === 'queue' ? 'messages and bindings' : 'bindings and topic permissions'
  if (!exists)
    steps.push(`declares ${subject} as ${toCanonicalJson(item.from)}${isPlanned ? ' if its change fails' : ''}`)
  if (hasTemporaryObject) steps.push(`moves the ${contents} of '${temporaryObjectName(item)}' to ${subject}`)
  if (item.pending) steps.push(`deletes queue '${item.pending.queue}' if it is half declared or half deleted`)
  for (const {source, routing_key: key, arguments: args} of item.bindings ?? [])
    steps.push(`binds ${subject} to exchange '${source}' with the key '${key}' and ${toCanonicalJson(args)}`)
  for (const {user, ...patterns} of item.topicPermissions ?? [])
    steps.push(`sets the topic permissions of user '${user}' on ${subject} to ${toCanonicalJson(patterns)}`)
  return steps
}

/**
 * Returns why a replacement may not be resumed or aborted, as a sentence that starts in lower case, or `undefined`.
 *
 * @param trustedChecksums the values of `--trust-journal`; `undefined` for a command without that option
 */
export function findTrustProblem(run: UnfinishedRun, trustedChecksums: readonly string[] | undefined) {
  if (run.hasUnknownFormat) return describeUnknownFormat(run.name)
  if (run.distrustReason === undefined || trustedChecksums?.includes(run.checksum)) return undefined
  const advice = trustedChecksums
    ? `To confirm the steps above, add --trust-journal ${run.checksum}`
    : 'First resume it, or roll it back with apply --abort'
  return `${describeJournal(run.journal)} is unfinished, and ${run.distrustReason}. ${advice}`
}
