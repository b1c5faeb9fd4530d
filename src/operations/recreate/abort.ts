import type {Count} from '../../client/api/queue_counts.js'
import * as queues from '../../client/api/queues.js'
import type {HttpClient} from '../../client/http/client.js'
import {ToolError} from '../../lib/errors.js'
import {consumeConcurrently} from '../../lib/parallel.js'
import {fetchCountIfKnown, type ResourceRef} from '../messages/move/counts.js'
import {unblockClients, usesItem} from './block_clients.js'
import {abortExchange} from './exchange.js'
import {type ReplacementItem, temporaryObjectName} from './item.js'
import {type JournalFilter, ReplacementRun} from './journal.js'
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
  await ReplacementRun.recoverInterrupted(client, isSelected, (run) => abortRun(run, result, signal))
  return result
}

async function abortRun(run: ReplacementRun, result: AbortResult, signal: AbortSignal) {
  const {client, journal, saveJournal} = run
  await saveJournal()
  const unfinished: ReplacementItem[] = []
  const abort = async (item: ReplacementItem) => {
    const outcome = await abortItem(client, item, {signal, saveJournal})
    if (outcome.result === 'unfinished') unfinished.push(item)
    const {kind, vhost, name} = item
    result.items.push({
      kind,
      vhost,
      name,
      ...outcome,
      queues: kind === 'queue' ? await locateMessages(client, item) : [],
    })
  }
  try {
    // Exchanges may be bound to each other.
    for (const item of journal.items.filter(({kind}) => kind === 'exchange')) await abort(item)
    await consumeConcurrently(
      journal.items.filter(({kind}) => kind === 'queue'),
      abort,
    )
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
  const locate = async (name: string) =>
    (await queues.findWithCounts(client, item.vhost, name))
      ? [{name, messages: await fetchCountIfKnown(client, {vhost: item.vhost, name})}]
      : []
  return (await Promise.all([item.name, temporaryObjectName(item)].map(locate))).flat()
}
