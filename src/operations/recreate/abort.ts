import {type Count, countOf} from '../../client/api/queue_counts.js'
import * as queues from '../../client/api/queues.js'
import * as vhosts from '../../client/api/vhosts.js'
import type {HttpClient} from '../../client/http/client.js'
import {clock} from '../../lib/clock.js'
import {isTimeoutOrRateLimit, ToolError} from '../../lib/errors.js'
import {quorumRefreshMs, type ResourceRef} from '../messages/move/counts.js'
import {unblockClients, usesItem} from './block_clients.js'
import {abortExchange} from './exchange.js'
import {type ReplacementItem, temporaryObjectName} from './item.js'
import {describeJournal, type Journal, type JournalFilter, listJournals, ReplacementRun} from './journal.js'
import {type AbortOutcome, abortQueues} from './queues/abort.js'
import {ForeignRunError, IncompleteReplacementError, LeaseLostError} from './rollback.js'

/** The state in which an abort leaves one queue or exchange. */
export interface AbortedItem extends ResourceRef {
  kind: ReplacementItem['kind']
  /**
   * `replaced` if the new object existed already, `changed` if another client has deleted or declared it, `unfinished`
   * if the rollback failed.
   */
  result: AbortOutcome | 'unfinished'
  /** Why it is unfinished. */
  error?: string
  /** The queues that hold its messages: the queue itself and its temporary queue, as far as they exist. */
  queues: {name: string; messages: Count}[]
}

export interface AbortResult {
  items: AbortedItem[]
  unblockedUsers: string[]
  /** Why runs were not aborted at all, or not to the end: 75 for one that is still active. */
  errors: ToolError[]
}

const createResult = (): AbortResult => ({items: [], unblockedUsers: [], errors: []})

/**
 * Rolls the selected runs back where possible, and unblocks their users in any case. The journal keeps the items that
 * could not be rolled back, and the shovels that use them, for a later attempt. An active run is left alone.
 */
export async function abortRuns(
  client: HttpClient,
  isSelected: JournalFilter,
  signal: AbortSignal,
): Promise<AbortResult> {
  const result = createResult()
  for (const stored of (await listJournals(client)).filter(({journal}) => isSelected(journal))) {
    let hasLease = false
    const abort = (run: ReplacementRun) => {
      hasLease = true
      return abortRun(run, result, signal)
    }
    await ReplacementRun.recover(client, stored, abort).catch(async (error) => {
      if (!(error instanceof ToolError)) throw error
      if (hasLease || isTimeoutOrRateLimit(error) || error instanceof ForeignRunError) result.errors.push(error)
      else await unblockWithoutLease(client, stored.journal, error, result)
    })
  }
  return result
}

/**
 * Rolls back what an earlier abort has left.
 *
 * @throws IncompleteReplacementError (3) if that still fails
 */
export async function resumeAbort(run: ReplacementRun): Promise<void> {
  const result = createResult()
  await abortRun(run, result)
  const unfinished = result.items.find(({error}) => error !== undefined)
  if (unfinished)
    throw new IncompleteReplacementError(
      `${describeJournal(run.journal)} still cannot be rolled back: ${unfinished.error}`,
      'partial',
    )
}

/** The lease is a queue in the run's virtual host, which may be down or at its queue limit. Users need neither. */
async function unblockWithoutLease(
  client: HttpClient,
  {vhost, items, keptOut}: Journal,
  cause: ToolError,
  result: AbortResult,
) {
  result.unblockedUsers.push(...(await unblockClients(client, {keptOut, shovels: []})))
  const outcomes = new Map(items.map((item) => [item, cause]))
  result.items.push(...(await toAbortedItems(client, vhost, outcomes)))
}

/** What has become of each item; the error if it could not be rolled back. */
type Outcomes = Map<ReplacementItem, AbortOutcome | ToolError>

async function abortRun(run: ReplacementRun, result: AbortResult, signal?: AbortSignal): Promise<void> {
  const {client, journal, saveJournal} = run
  const {items, keptOut, shovels, defaultType} = journal
  const outcomes: Outcomes = new Map()
  try {
    journal.isAborted = true
    await saveJournal()
    // Exchanges may be bound to each other.
    for (const item of items.filter(({kind}) => kind === 'exchange'))
      outcomes.set(item, await tryToAbortExchange(client, item))
    await abortQueues(run, signal, (item, outcome) => outcomes.set(item, outcome))
    // With the old default, clients that omit the queue type could not declare the new queues.
    if (defaultType !== undefined && items.every((item) => outcomes.get(item) === 'replaced'))
      await vhosts.update(client, journal.vhost, {default_queue_type: defaultType})
  } finally {
    result.unblockedUsers.push(...(await unblockClients(client, {keptOut, shovels: []})))
    result.items.push(...(await toAbortedItems(client, journal.vhost, outcomes)))
  }
  const unfinished = items.filter((item) => outcomes.get(item) instanceof ToolError)
  // A shovel would declare a missing queue with its own settings.
  const stoppedShovels = shovels.filter((shovel) => unfinished.some((item) => usesItem(shovel, item)))
  await unblockClients(client, {keptOut: [], shovels: shovels.filter((shovel) => !stoppedShovels.includes(shovel))})
  if (unfinished.length === 0) return
  Object.assign(journal, {items: unfinished, shovels: stoppedShovels, keptOut: [], defaultType: undefined})
  await saveJournal()
  run.keepsJournal = true
}

async function tryToAbortExchange(client: HttpClient, item: ReplacementItem): Promise<AbortOutcome | ToolError> {
  try {
    return (await abortExchange(client, item)) ? 'replaced' : 'rolled back'
  } catch (error) {
    if (!(error instanceof ToolError) || error instanceof LeaseLostError) throw error
    return error
  }
}

async function toAbortedItems(client: HttpClient, vhost: string, outcomes: Outcomes): Promise<AbortedItem[]> {
  const listQueueNames = (item: ReplacementItem) =>
    item.kind === 'queue' ? [item.name, temporaryObjectName(item)] : []
  const counts = await countMessages(client, vhost, new Set([...outcomes.keys()].flatMap(listQueueNames)))
  return [...outcomes].map(([item, outcome]) => ({
    kind: item.kind,
    vhost,
    name: item.name,
    ...(outcome instanceof ToolError ? {result: 'unfinished', error: outcome.message} : {result: outcome}),
    queues: listQueueNames(item)
      .filter((name) => counts.has(name))
      .map((name) => ({name, messages: counts.get(name) ?? 'unknown'})),
  }))
}

/** Returns the up-to-date counts of those queues that exist, or may exist because they cannot be listed. */
async function countMessages(client: HttpClient, vhost: string, names: Set<string>): Promise<Map<string, Count>> {
  const list = async () => (await queues.listWithCounts(client, vhost)).filter(({name}) => names.has(name))
  try {
    let listed = names.size > 0 ? await list() : []
    if (listed.some(({type}) => type === 'quorum')) listed = await clock.sleep(quorumRefreshMs).then(list)
    return new Map(listed.map((queue) => [queue.name, queue.type === 'stream' ? 'unknown' : countOf(queue)]))
  } catch (error) {
    if (!(error instanceof ToolError)) throw error
    return new Map([...names].map((name) => [name, 'unknown']))
  }
}
