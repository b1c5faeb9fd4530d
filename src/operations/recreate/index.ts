import * as deletionMarks from '../../client/api/deletion_marks.js'
import {assertNoNewline} from '../../client/api/session.js'
import * as vhosts from '../../client/api/vhosts.js'
import {type HttpClient, path} from '../../client/http/client.js'
import {InvalidName, isPartialFailure, ToolError} from '../../lib/errors.js'
import type {Io} from '../../output/io.js'
import {isTemporary} from '../messages/move/temporary.js'
import {assertRequirements} from '../preflight.js'
import {resumeAbort} from './abort.js'
import {areConflicting, blockClients, listShovelsToStop, unblockClients} from './block_clients.js'
import {replaceExchange} from './exchange.js'
import type {ReplacementItem} from './item.js'
import {describeJournal, type JournalFilter, ReplacementRun} from './journal.js'
import {type ProgressOptions, replaceQueues} from './queues/replace.js'
import {toResumeRequirements} from './requirements.js'
import {IncompleteReplacementError, LeaseLostError, LeftoverMessagesError, QueueVanishedError} from './rollback.js'

export interface ReplaceOptions extends ProgressOptions {
  /** Users whose clients are disconnected and blocked until the run has finished. */
  blockedUsers?: readonly string[]
  /** The default queue type to set on the virtual host if all queues are replaced. */
  defaultType?: string | undefined
}

/**
 * Replaces queues and exchanges of one virtual host and preserves their messages, bindings and topic permissions. An
 * interruption loses nothing: progress is stored on the broker, and the next call for one of its objects, from any machine,
 * finishes the run first. The errors of individual items are passed to `onItemDone`.
 *
 * @returns whether all items were replaced
 * @throws IncompleteReplacementError (3) if an item could not be rolled back, for example because the broker is
 *   unreachable
 * @throws LeaseLostError (3) if another run has taken over
 * @throws ToolError (75) if a run that concerns the same objects is still active after a timeout, (77) if the user could not restart a shovel
 */
export async function replaceAll(
  client: HttpClient,
  io: Io,
  requestedItems: readonly ReplacementItem[],
  options: ReplaceOptions = {},
): Promise<boolean> {
  const items = requestedItems.filter((item) => isAddressable(item, options))
  const [firstItem] = items
  if (!firstItem) return false
  const shovels = await listShovelsToStop(client, items)
  const keptOut = (options.blockedUsers ?? []).map((user) => ({user}))
  const {defaultType} = items.length === requestedItems.length ? options : {}
  const journal = {vhost: firstItem.vhost, items, shovels, keptOut, defaultType}
  const effectiveCount = client.changes.effectiveCount
  let isRolledBack = true
  const recover = async (interruptedRun: ReplacementRun) => {
    isRolledBack = false
    const leftoverError = await recoverRun(io, interruptedRun)
    if (leftoverError) io.error(`Warning: ${leftoverError.message}`)
  }
  const onItemDone = (item: ReplacementItem, error?: ToolError) => {
    isRolledBack &&= error !== undefined && !isPartialFailure(error)
    options.onItemDone?.(item, error)
  }
  const run = await ReplacementRun.start(client, journal, (other) => areConflicting(journal, other), recover)
  const isComplete = await run.execute(async () => {
    const error = await blockOrRollBack(run)
    if (error) {
      for (const item of items) onItemDone(item, error)
      return false
    }
    // Connections that were closed cannot be rolled back.
    if (keptOut.length > 0) isRolledBack = false
    return replaceItems(run, {...options, onItemDone})
  })
  if (isRolledBack) client.changes.effectiveCount = effectiveCount
  return isComplete && items.length === requestedItems.length
}

/** Blocks the clients of a new run. If that fails, unblocks them and returns the error, so that no journal remains. */
async function blockOrRollBack({client, journal, saveJournal}: ReplacementRun): Promise<ToolError | undefined> {
  try {
    await blockClients(client, journal, saveJournal)
    return undefined
  } catch (error) {
    if (!(error instanceof ToolError)) throw error
    await unblockClients(client, journal).catch(() => Promise.reject(error))
    return error
  }
}

/** Whether a request for the item would reach that item and no other object. */
function isAddressable(item: ReplacementItem, {onItemDone = () => {}}: ReplaceOptions): boolean {
  try {
    assertNoNewline(item.name)
    return path`/${item.vhost}/${item.name}` !== ''
  } catch (error) {
    if (!(error instanceof InvalidName)) throw error
    onItemDone(item, error)
    return false
  }
}

/**
 * Finishes the selected runs, if they were interrupted.
 *
 * @returns whether there were any
 * @throws LeftoverMessagesError (3) after all runs are finished, if a new queue could not accept all messages
 * @throws IncompleteReplacementError (3) if a run still cannot be finished
 * @throws ToolError (75) if a run is still active after a timeout
 */
export async function recoverInterruptedRuns(client: HttpClient, io: Io, isSelected: JournalFilter): Promise<boolean> {
  let leftoverError: LeftoverMessagesError | undefined
  const hasRecovered = await ReplacementRun.recoverInterrupted(client, isSelected, async (run) => {
    const error = await recoverRun(io, run)
    leftoverError ??= error
  })
  if (leftoverError) throw leftoverError
  return hasRecovered
}

async function recoverRun(io: Io, run: ReplacementRun): Promise<LeftoverMessagesError | undefined> {
  if (run.journal.isAborted) {
    io.warn(`Rolling back ${describeJournal(run.journal)}, which was aborted.`)
    await resumeAbort(run)
    return undefined
  }
  const names = run.journal.items.map(({name}) => `'${name}'`)
  const nameList = `${names.slice(0, 3).join(', ')}${names.length > 3 ? ` and ${names.length - 3} others` : ''}`
  if (nameList) io.warn(`Finishing an earlier run that was interrupted while replacing ${nameList}.`)
  let leftoverError: LeftoverMessagesError | undefined
  const onItemDone = ({name}: ReplacementItem, error?: ToolError) => {
    if (error instanceof LeftoverMessagesError) leftoverError = error
    else if (error && !(error instanceof IncompleteReplacementError))
      io.warn(`Warning: ${isPartialFailure(error) ? '' : `'${name}' is unchanged: `}${error.message}`)
  }
  await assertRequirements(run.client, toResumeRequirements(run.journal))
  await blockClients(run.client, run.journal, run.saveJournal)
  await replaceItems(run, {onItemDone})
  await deletionMarks.clear(run.client, ({vhost, name}) => vhost === run.journal.vhost && isTemporary(name))
  return leftoverError
}

/** Replaces the items while their clients are blocked, and then unblocks them. */
async function replaceItems(run: ReplacementRun, options: ProgressOptions) {
  const {client} = run
  let remainingCount = run.journal.items.length
  const onItemDone = (item: ReplacementItem, error?: ToolError) => {
    if (!error || error instanceof QueueVanishedError) remainingCount--
    options.onItemDone?.(item, error)
  }
  // Exchanges may be bound to each other, so they are replaced sequentially.
  for (const item of run.journal.items.filter(({kind}) => kind === 'exchange')) {
    if (options.signal?.aborted) break
    try {
      await replaceExchange(client, item)
      onItemDone(item)
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      onItemDone(item, error)
      if (error instanceof IncompleteReplacementError || error instanceof LeaseLostError) throw error
    }
  }
  await replaceQueues(run, {...options, onItemDone})
  const {vhost, defaultType} = run.journal
  // With a different default, clients that omit the queue type could not declare the new queues.
  if (remainingCount === 0 && defaultType !== undefined)
    await vhosts.update(client, vhost, {default_queue_type: defaultType})
  await unblockClients(client, run.journal)
  return remainingCount === 0
}
