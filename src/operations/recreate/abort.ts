import type {Count} from '../../client/api/queue_counts.js'
import * as queues from '../../client/api/queues.js'
import * as vhosts from '../../client/api/vhosts.js'
import type {HttpClient} from '../../client/http/client.js'
import {isTimeoutOrRateLimit, ToolError} from '../../lib/errors.js'
import {consumeConcurrently} from '../../lib/parallel.js'
import {fetchCountIfKnown, type ResourceRef} from '../messages/move/counts.js'
import {assertRequirements} from '../preflight.js'
import {unblockClients, usesItem} from './block_clients.js'
import {abortExchange} from './exchange.js'
import {type ReplacementItem, temporaryObjectName} from './item.js'
import {describeJournal, type Journal, type JournalFilter, listJournals, ReplacementRun} from './journal.js'
import {abortQueue} from './queue.js'
import {ForeignRunError, IncompleteReplacementError, LeaseLostError} from './rollback.js'

/** The state in which an abort leaves one queue or exchange. */
export interface AbortedItem extends ResourceRef {
  kind: ReplacementItem['kind']
  /**
   * `replaced` if the new object existed already, `changed` if another client has deleted or declared it, `unfinished`
   * if the rollback failed.
   */
  result: 'rolled back' | 'replaced' | 'changed' | 'unfinished'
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
  {items, keptOut}: Journal,
  cause: ToolError,
  result: AbortResult,
) {
  result.unblockedUsers.push(...(await unblockClients(client, {keptOut, shovels: []})))
  for (const item of items)
    result.items.push(await toAbortedItem(client, item, {result: 'unfinished', error: cause.message}))
}

async function abortRun(run: ReplacementRun, result: AbortResult, signal?: AbortSignal): Promise<void> {
  const {client, journal, saveJournal} = run
  const {items, keptOut, shovels, defaultType} = journal
  const outcomes = new Map<ReplacementItem, AbortedItem['result']>()
  const abort = async (item: ReplacementItem) => {
    const outcome = await abortItem(client, item, {signal, saveJournal})
    outcomes.set(item, outcome.result)
    result.items.push(await toAbortedItem(client, item, outcome))
  }
  try {
    journal.isAborted = true
    await saveJournal()
    // Exchanges may be bound to each other.
    for (const item of items.filter(({kind}) => kind === 'exchange')) await abort(item)
    await consumeConcurrently(
      items.filter(({kind}) => kind === 'queue'),
      abort,
    )
    // With the old default, clients that omit the queue type could not declare the new queues.
    if (defaultType !== undefined && items.every((item) => outcomes.get(item) === 'replaced'))
      await vhosts.update(client, journal.vhost, {default_queue_type: defaultType})
  } finally {
    result.unblockedUsers.push(...(await unblockClients(client, {keptOut, shovels: []})))
  }
  const unfinished = items.filter((item) => outcomes.get(item) === 'unfinished')
  // A shovel would declare a missing queue with its own settings.
  const stoppedShovels = shovels.filter((shovel) => unfinished.some((item) => usesItem(shovel, item)))
  await unblockClients(client, {keptOut: [], shovels: shovels.filter((shovel) => !stoppedShovels.includes(shovel))})
  if (unfinished.length === 0) return
  Object.assign(journal, {items: unfinished, shovels: stoppedShovels, keptOut: [], defaultType: undefined})
  await saveJournal()
  run.keepsJournal = true
}

type ItemOutcome = Pick<AbortedItem, 'result' | 'error'>

async function toAbortedItem(client: HttpClient, item: ReplacementItem, outcome: ItemOutcome): Promise<AbortedItem> {
  const {kind, vhost, name} = item
  return {kind, vhost, name, ...outcome, queues: await locateMessages(client, item)}
}

async function abortItem(
  client: HttpClient,
  item: ReplacementItem,
  options: Parameters<typeof abortQueue>[2],
): Promise<ItemOutcome> {
  try {
    if (item.kind === 'exchange') return {result: (await abortExchange(client, item)) ? 'replaced' : 'rolled back'}
    if (await queues.exists(client, item.vhost, temporaryObjectName(item)))
      await assertRequirements(client, {
        purpose: 'move the messages back',
        plugins: ['rabbitmq_shovel'],
        publishes: true,
      })
    return {result: await abortQueue(client, item, options)}
  } catch (error) {
    if (!(error instanceof ToolError) || error instanceof LeaseLostError) throw error
    return {result: 'unfinished', error: error.message}
  }
}

async function locateMessages(client: HttpClient, item: ReplacementItem): Promise<AbortedItem['queues']> {
  const {kind, vhost} = item
  const locate = async (name: string): Promise<AbortedItem['queues']> => {
    try {
      const exists = (await queues.findWithCounts(client, vhost, name)) !== undefined
      return exists ? [{name, messages: await fetchCountIfKnown(client, {vhost, name})}] : []
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      return [{name, messages: 'unknown'}]
    }
  }
  return kind === 'queue' ? (await Promise.all([item.name, temporaryObjectName(item)].map(locate))).flat() : []
}
