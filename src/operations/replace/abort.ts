import * as queues from '../../client/api/queues/index.ts'
import * as vhosts from '../../client/api/vhosts/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {clock} from '../../lib/clock.ts'
import {isTimeoutOrRateLimit, ToolError} from '../../lib/errors.ts'
import {type Count, countOf} from '../../model/queue_counts.ts'
import {fetchQuorumRefreshMs, type ResourceRef} from '../state/counts.ts'
import {temporaryObjectName} from '../temporary.ts'
import {unblockClients} from './block_clients.ts'
import {LeaseLostError} from './errors.ts'
import {abortExchange} from './exchange.ts'
import type {AbortOutcome, ReplacementItem} from './item.ts'
import {clearOrphanedPolicies} from './lost_journal.ts'
import {abortQueues} from './queues/rollback.ts'
import type {UnfinishedRun} from './recovery.ts'
import {ReplacementRun} from './run.ts'

/** The state in which an abort leaves one queue or exchange. */
export interface AbortedItem extends ResourceRef {
  kind: ReplacementItem['kind']
  /**
   * What has become of the queue or exchange:
   * - `rolled back`: it has its old definition.
   * - `replaced`: it already had its new definition, and keeps it.
   * - `changed`: another client has deleted or declared it.
   * - `unfinished`: the rollback has failed.
   */
  result: AbortOutcome | 'unfinished'
  /** Why the rollback failed, if the result is `unfinished`. */
  error?: string
  /** The message counts of the queue and its temporary queue after the abort. A queue that does not exist is omitted. */
  queues: {name: string; messages: Count}[]
}

interface AbortResult {
  items: AbortedItem[]
  unblockedUsers: string[]
  /** The errors of a whole replacement, such as one that is still running (75). Other failures are in `items`. */
  errors: ToolError[]
}

/**
 * Rolls back interrupted replacements, and unblocks their users even if the rollback fails. A queue whose messages
 * cannot be moved back still gets its bindings, and stays in the journal. A running replacement is left alone.
 */
export async function abortRuns(
  client: HttpClient,
  runs: readonly UnfinishedRun[],
  signal: AbortSignal,
): Promise<AbortResult> {
  const result: AbortResult = {items: [], unblockedUsers: [], errors: []}
  for (const unfinished of runs) {
    let hasLease = false
    const abort = async (run: ReplacementRun) => {
      hasLease = true
      await abortRun(run, result, signal)
      if (unfinished.isReconstructed) await clearOrphanedPolicies(run)
    }
    await ReplacementRun.recover(client, unfinished, abort).catch(async (error) => {
      if (!(error instanceof ToolError)) throw error
      if (hasLease || isTimeoutOrRateLimit(error) || unfinished.objects.length === 0) result.errors.push(error)
      if (!hasLease && !isTimeoutOrRateLimit(error)) await unblockWithoutLease(client, unfinished, error, result)
    })
  }
  return result
}

/** The lease is a queue, so it is unobtainable if the virtual host is down or at its queue limit. */
async function unblockWithoutLease(
  client: HttpClient,
  {journal}: UnfinishedRun,
  cause: ToolError,
  result: AbortResult,
) {
  result.unblockedUsers.push(...(await unblockClients(client, journal)))
  const outcomes = new Map(journal.items.map((item) => [item, cause]))
  result.items.push(...(await toAbortedItems(client, journal.vhost, outcomes)))
}

type AbortOutcomes = Map<ReplacementItem, AbortOutcome | ToolError>

async function abortRun(run: ReplacementRun, result: AbortResult, signal: AbortSignal): Promise<void> {
  const {client, journal, saveJournal} = run
  const {items, defaultType} = journal
  const outcomes: AbortOutcomes = new Map()
  try {
    if (items.length === 0) return
    await saveJournal()
    // Exchanges may be bound to each other, so they are rolled back sequentially.
    for (const item of items.filter(({kind}) => kind === 'exchange'))
      outcomes.set(item, await tryToAbortExchange(client, item))
    await abortQueues(run, signal, (item, outcome) => outcomes.set(item, outcome))
    // With the old default, clients that omit the queue type could not declare the new queues.
    if (defaultType !== undefined && items.every((item) => outcomes.get(item) === 'replaced'))
      await vhosts.update(client, journal.vhost, {default_queue_type: defaultType})
  } finally {
    result.unblockedUsers.push(...(await unblockClients(client, journal)))
    result.items.push(...(await toAbortedItems(client, journal.vhost, outcomes)))
  }
  const unfinished = items.filter((item) => outcomes.get(item) instanceof ToolError)
  if (unfinished.length === 0) return
  if (items.some((item) => !unfinished.includes(item) && outcomes.get(item) !== 'replaced')) delete journal.defaultType
  journal.items = unfinished
  await saveJournal()
  run.keepsJournal = true
}

async function tryToAbortExchange(client: HttpClient, item: ReplacementItem): Promise<AbortOutcome | ToolError> {
  try {
    return await abortExchange(client, item)
  } catch (error) {
    if (!(error instanceof ToolError) || error instanceof LeaseLostError) throw error
    return error
  }
}

async function toAbortedItems(client: HttpClient, vhost: string, outcomes: AbortOutcomes): Promise<AbortedItem[]> {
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

async function countMessages(client: HttpClient, vhost: string, names: Set<string>): Promise<Map<string, Count>> {
  const list = async () =>
    (await queues.list(client, vhost, ['name', 'type', 'messages'])).filter(({name}) => names.has(name))
  try {
    let listed = names.size > 0 ? await list() : []
    if (listed.some(({type}) => type === 'quorum'))
      listed = await clock.sleep(await fetchQuorumRefreshMs(client)).then(list)
    return new Map(listed.map((queue) => [queue.name, queue.type === 'stream' ? 'unknown' : countOf(queue)]))
  } catch (error) {
    if (!(error instanceof ToolError)) throw error
    return new Map([...names].map((name) => [name, 'unknown']))
  }
}
