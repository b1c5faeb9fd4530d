import type {Count} from '../../client/api/queue_counts.js'
import * as queues from '../../client/api/queues.js'
import * as vhosts from '../../client/api/vhosts.js'
import type {HttpClient} from '../../client/http/client.js'
import {isTimeoutOrRateLimit, ToolError} from '../../lib/errors.js'
import {consumeConcurrently} from '../../lib/parallel.js'
import {fetchCountIfKnown, type ResourceRef} from '../messages/move/counts.js'
import {unblockClients, usesItem} from './block_clients.js'
import {abortExchange} from './exchange.js'
import {type ReplacementItem, temporaryObjectName} from './item.js'
import {type Journal, type JournalFilter, listJournals, ReplacementRun} from './journal.js'
import {abortQueue} from './queue.js'
import {LeaseLostError} from './rollback.js'

/** The state in which an abort leaves one queue or exchange. */
export interface AbortedItem extends ResourceRef {
  kind: ReplacementItem['kind']
  /** `replaced` if the new object existed already, `unfinished` if the rollback failed. */
  result: 'rolled back' | 'replaced' | 'unfinished'
  /** Why it is unfinished. */
  error?: string
  /** The queues that hold its messages: the queue itself and its temporary queue, as far as they exist. */
  queues: {name: string; messages: Count}[]
}

export interface AbortResult {
  items: AbortedItem[]
  unblockedUsers: string[]
}

/**
 * Rolls the selected runs back where possible, and unblocks their users in any case. The journal keeps the items that
 * could not be rolled back, and the shovels that use them, so that a later run or abort can finish them.
 *
 * @throws ToolError (75) if a selected run is still active
 */
export async function abortRuns(
  client: HttpClient,
  isSelected: JournalFilter,
  signal: AbortSignal,
): Promise<AbortResult> {
  const result: AbortResult = {items: [], unblockedUsers: []}
  for (const stored of (await listJournals(client)).filter(({journal}) => isSelected(journal))) {
    let hasLease = false
    const abort = (run: ReplacementRun) => {
      hasLease = true
      return abortRun(run, result, signal)
    }
    await ReplacementRun.recover(client, stored, abort).catch((error) => {
      if (hasLease || !(error instanceof ToolError) || isTimeoutOrRateLimit(error)) throw error
      return unblockWithoutLease(client, stored.journal, error, result)
    })
  }
  return result
}

/** The lease is a queue in the run's virtual host, which may be down or at its queue limit. Users need neither. */
async function unblockWithoutLease(
  client: HttpClient,
  {items, keptOut}: Journal,
  cause: ToolError,
  result: AbortResult,
) {
  await unblockClients(client, {keptOut, shovels: []})
  result.unblockedUsers.push(...keptOut.map(({user}) => user))
  for (const item of items) {
    const {kind, vhost, name} = item
    result.items.push({
      kind,
      vhost,
      name,
      result: 'unfinished',
      error: cause.message,
      queues: await locateMessages(client, item),
    })
  }
}

async function abortRun(run: ReplacementRun, result: AbortResult, signal: AbortSignal) {
  const {client, journal, saveJournal} = run
  await saveJournal()
  const unfinished: ReplacementItem[] = []
  let replacedCount = 0
  const abort = async (item: ReplacementItem) => {
    const outcome = await abortItem(client, item, {signal, saveJournal})
    if (outcome.result === 'unfinished') unfinished.push(item)
    if (outcome.result === 'replaced') replacedCount++
    const {kind, vhost, name} = item
    result.items.push({
      kind,
      vhost,
      name,
      ...outcome,
      queues: await locateMessages(client, item),
    })
  }
  try {
    // Exchanges may be bound to each other.
    for (const item of journal.items.filter(({kind}) => kind === 'exchange')) await abort(item)
    await consumeConcurrently(
      journal.items.filter(({kind}) => kind === 'queue'),
      abort,
    )
    // With the old default, clients that omit the queue type could not declare the new queues.
    if (journal.defaultType !== undefined && replacedCount === journal.items.length)
      await vhosts.update(client, journal.vhost, {default_queue_type: journal.defaultType})
  } finally {
    await unblockClients(client, {keptOut: journal.keptOut, shovels: []})
    result.unblockedUsers.push(...journal.keptOut.map(({user}) => user))
  }
  // A shovel would declare a missing queue with its own settings.
  const stoppedShovels = journal.shovels.filter((shovel) => unfinished.some((item) => usesItem(shovel, item)))
  await unblockClients(client, {
    keptOut: [],
    shovels: journal.shovels.filter((shovel) => !stoppedShovels.includes(shovel)),
  })
  if (unfinished.length === 0) return
  Object.assign(journal, {items: unfinished, shovels: stoppedShovels, keptOut: [], defaultType: undefined})
  await saveJournal()
  run.keepsJournal = true
}

async function abortItem(
  client: HttpClient,
  item: ReplacementItem,
  options: Parameters<typeof abortQueue>[2],
): Promise<Pick<AbortedItem, 'result' | 'error'>> {
  try {
    const isReplaced = await (item.kind === 'queue' ? abortQueue(client, item, options) : abortExchange(client, item))
    return {result: isReplaced ? 'replaced' : 'rolled back'}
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
