import * as deletionMarks from '../../client/api/exchanges/deletion_marks.ts'
import {assertNoNewline} from '../../client/api/session/index.ts'
import * as vhosts from '../../client/api/vhosts/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {path} from '../../client/http/path.ts'
import {clock} from '../../lib/clock.ts'
import {InvalidName, ignoreError, isPartialFailure, ToolError} from '../../lib/errors.ts'
import {awaitInOrder} from '../../lib/parallel.ts'
import {formatList, selectPlural} from '../../lib/text.ts'
import type {Io} from '../../output/io.ts'
import {removeShovel} from '../messages/move/shovel.ts'
import type {ResourceRef} from '../state/counts.ts'
import {isTemporary} from '../temporary.ts'
import {blockClients, unblockClients} from './block_clients.ts'
import {createIncompleteError, IncompleteReplacementError, LeaseLostError, QueueVanishedError} from './errors.ts'
import {replaceExchange} from './exchange.ts'
import type {ItemRef, ReplacementItem} from './item.ts'
import {describeJournal, quoteName, stoppedShovelsWarning} from './journal.ts'
import {raiseDeliveryLimits} from './queues/delivery_limits.ts'
import {type ProgressOptions, replaceQueues} from './queues/replace.ts'
import {abortQueues} from './queues/rollback.ts'
import {inspectObjects, type UnfinishedRun} from './recovery.ts'
import {ReplacementRun} from './run.ts'
import {finishPendingMoves, listShovelsToStop, restoreShovels, type ShovelParameter} from './shovels.ts'

export interface ReplaceOptions extends ProgressOptions {
  blockedUsers?: readonly string[]
  /** Decides whether to block further users, if the default exchange comes into use. By default, the queues fail. */
  mayBlock?: ((users: readonly string[]) => Promise<boolean>) | undefined
  /**
   * The shovels that may be deleted meanwhile, because the definitions files can restore them after an interruption.
   */
  shovels?: readonly ResourceRef[]
  /** Whether no messages are expected to move, so that the test shovel is skipped. */
  movesNothing?: boolean
  /** The default queue type to set on the virtual host at the end, provided that every queue and exchange was replaced. */
  defaultType?: string | undefined
}

/**
 * Replaces queues and exchanges of one virtual host, preserving their messages, bindings and topic permissions, and
 * returns whether all were replaced. Their individual errors go to `onItemDone`. An interruption loses nothing.
 *
 * @throws IncompleteReplacementError (3) if one could not be rolled back
 * @throws LeaseLostError (3) if another command has taken over
 * @throws ToolError (75) if another replacement of the same objects is still active after a timeout; (2) if it was
 *   interrupted, or if a shovel that is not in `options.shovels` uses a queue
 */
export async function replaceAll(
  client: HttpClient,
  io: Io,
  requestedItems: readonly ReplacementItem[],
  options: ReplaceOptions = {},
): Promise<boolean> {
  const items = requestedItems.filter((item) => isItemAddressable(item, options))
  const [firstItem] = items
  if (!firstItem) return false
  const shovels = await listShovelsToStop(client, items, options.shovels ?? [])
  const blockedUsers = (options.blockedUsers ?? []).map((user) => ({user}))
  const {defaultType} = items.length === requestedItems.length ? options : {}
  const journal = {vhost: firstItem.vhost, items, blockedUsers, defaultType, hasStoppedShovels: shovels.length > 0}
  const effectiveCount = client.changes.effectiveCount
  let isRolledBack = true
  const onItemDone = (item: ReplacementItem, error?: ToolError) => {
    isRolledBack &&= error !== undefined && !isPartialFailure(error)
    options.onItemDone?.(item, error)
  }
  const run = await ReplacementRun.start(client, journal)
  const replace = async () => {
    const error = await stopClients(run, items, shovels, options)
    if (error) {
      for (const item of items) onItemDone(item, error)
      return false
    }
    // Connections that were closed cannot be rolled back.
    if (blockedUsers.length > 0) isRolledBack = false
    return replaceItems(run, io, {...options, onItemDone})
  }
  const isComplete = await run.execute(() => restoringClients(io, run, shovels, replace))
  if (isRolledBack && journal.blockedUsers.length === blockedUsers.length)
    client.changes.effectiveCount = effectiveCount
  return isComplete && items.length === requestedItems.length
}

/** These options come from the resuming command, not from the journal. */
export interface ResumeOptions extends ReplaceOptions {
  /** The journal's items, with the new definitions and `allowsLoss` of the resuming command. */
  items: ReplacementItem[]
  /** The items that still have to be replaced or declared. The rest only get their messages and bindings back. */
  changedItems: readonly ItemRef[]
}

/**
 * Finishes an interrupted replacement. A queue or exchange that cannot be replaced is rolled back, with a warning.
 *
 * @throws ToolError (3) at the very end, if a queue has lost its messages or could not accept all of them
 * @throws ToolError as `replaceAll` and `ReplacementRun.recover` do
 */
export async function resumeRun(client: HttpClient, io: Io, unfinished: UnfinishedRun, options: ResumeOptions) {
  const {items, changedItems, blockedUsers = [], defaultType, mayBlock, onQuorumQueueFilled} = options
  const shovels = await listShovelsToStop(client, changedItems, options.shovels ?? [])
  const failures: ToolError[] = []
  const onItemDone = ({name}: ReplacementItem, error?: ToolError) => {
    if (!error || error instanceof IncompleteReplacementError) return
    if (isPartialFailure(error)) failures.push(error)
    else io.warn(`Warning: ${quoteName(name)} is unchanged: ${error.message}`)
  }
  const resume = async (run: ReplacementRun) => {
    const {journal} = run
    io.warn(`Finishing ${describeJournal(journal)}, which was interrupted.`)
    const newUsers = blockedUsers.filter((name) => unfinished.blockedUsers.every(({user}) => user !== name))
    const allUsers = [...unfinished.blockedUsers, ...newUsers.map((user) => ({user}))]
    Object.assign(journal, {items, blockedUsers: allUsers, defaultType})
    journal.hasStoppedShovels ||= shovels.length > 0
    if (items.length === 0) return
    await run.saveJournal()
    const error = await stopClients(run, changedItems, shovels, options)
    if (error) throw await rollBackAfter(run, error)
    await replaceItems(run, io, {onItemDone, mayBlock, onQuorumQueueFilled})
    await deletionMarks.clear(run.client, ({vhost, name}) => vhost === journal.vhost && isTemporary(name))
  }
  await ReplacementRun.recover(client, unfinished, (run) => restoringClients(io, run, shovels, () => resume(run)))
  if (failures.length > 0) throw new ToolError(failures.map(({message}) => message).join(' '), 'partial')
}

/** Returns `cause` as a partial failure (3), or an IncompleteReplacementError if the rollback fails too. */
async function rollBackAfter(run: ReplacementRun, cause: ToolError): Promise<ToolError> {
  let error = new ToolError(cause.message, 'partial', {cause})
  await abortQueues(run, undefined, (item, outcome) => {
    if (outcome instanceof ToolError) error = createIncompleteError(item, cause)
  })
  return error
}

/** The test shovel and the delivery limits come first, so that a failure of either disrupts no client. */
async function stopClients(
  run: ReplacementRun,
  changedItems: readonly ItemRef[],
  shovels: readonly ShovelParameter[],
  options: ReplaceOptions,
) {
  const {client, journal} = run
  try {
    const queue = changedItems.find(({kind}) => kind === 'queue')
    const proof = queue && !options.movesNothing && run.proveShovels(queue)
    await awaitInOrder([proof, raiseDeliveryLimits(run, changedItems)])
    for (const shovel of shovels) await removeShovel(client, shovel)
    await finishPendingMoves(client, journal.items)
    await blockClients(client, journal, run.saveJournal)
    run.clientsStoppedAt = clock.now()
    return undefined
  } catch (error) {
    if (!(error instanceof ToolError) || error instanceof LeaseLostError) throw error
    return error
  }
}

/**
 * Blocks users that the plan did not know, and says so. Blocks none if `mayBlock` refuses, or if another run blocks one
 * of them, whose limit of 0 this run would restore. Calls must not overlap.
 */
async function blockNewUsers(
  run: ReplacementRun,
  io: Io,
  users: readonly string[],
  mayBlock: (users: readonly string[]) => Promise<boolean>,
): Promise<void> {
  const {client, journal, saveJournal} = run
  const planned = journal.blockedUsers
  const names = users.filter((name) => planned.every(({user}) => user !== name))
  if (names.length === 0 || !(await mayBlock(names))) return
  journal.blockedUsers = [...planned, ...names.map((user) => ({user}))]
  await saveJournal()
  if (await run.hasConflict()) {
    journal.blockedUsers = planned
    return saveJournal()
  }
  const subject = `${selectPlural(names, 'user', 'users')} ${formatList(names.map(quoteName))}`
  io.warn(`Note: the default exchange is now in use, so the clients of ${subject} are temporarily blocked too.`)
  await blockClients(client, journal, saveJournal)
  run.clientsStoppedAt = clock.now()
}

/**
 * Runs `work`, and then undoes `stopClients`, even after a failure, unless the lease is lost or that would drop
 * messages.
 */
async function restoringClients<T>(
  io: Io,
  run: ReplacementRun,
  shovels: readonly ShovelParameter[],
  work: () => Promise<T>,
): Promise<T> {
  const {client, journal} = run
  const restoreAfterFailure = async () => {
    // Messages are dropped while a queue is missing, or an exchange lacks its bindings.
    const objects = await inspectObjects(client, journal)
    if (objects.some((each) => !each.exists || (each.item.kind === 'exchange' && each.hasTemporaryObject))) return
    await unblockClients(client, journal)
    await run.saveJournal()
    await restoreShovels(client, shovels)
    journal.hasStoppedShovels &&= shovels.length === 0
  }
  try {
    const result = await work()
    await unblockClients(client, journal)
    await restoreShovels(client, shovels)
    return result
  } catch (error) {
    if (error instanceof LeaseLostError || journal.blockedUsers.length + shovels.length === 0) throw error
    await restoreAfterFailure().catch(ignoreError(ToolError))
    const users = formatList(journal.blockedUsers.map(({user}) => `user ${quoteName(user)}`))
    if (journal.blockedUsers.some(({limit}) => limit !== undefined))
      io.alert(`Warning: the clients of ${users} stay blocked until you run the command again, or with --abort.`)
    if (journal.hasStoppedShovels) io.alert(`Warning: ${stoppedShovelsWarning}.`)
    throw error
  }
}

/** A name with a newline, for example, would address another object in an API path. */
function isItemAddressable(item: ReplacementItem, {onItemDone = () => {}}: ReplaceOptions): boolean {
  try {
    assertNoNewline(item.name)
    return path`/${item.vhost}/${item.name}` !== ''
  } catch (error) {
    if (!(error instanceof InvalidName)) throw error
    onItemDone(item, error)
    return false
  }
}

/** Returns whether all items were replaced. Call `stopClients` first. */
async function replaceItems(run: ReplacementRun, io: Io, {mayBlock, ...options}: ReplaceOptions) {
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
      await replaceExchange(client, item, {
        check: options.checkExchange,
        isResumed: run.isRecovered,
        saveJournal: run.saveJournal,
      })
      onItemDone(item)
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      onItemDone(item, error)
      if (error instanceof IncompleteReplacementError || error instanceof LeaseLostError) throw error
    }
  }
  const blockUsers = mayBlock && ((users: readonly string[]) => blockNewUsers(run, io, users, mayBlock))
  await replaceQueues(run, {...options, blockUsers, onItemDone})
  const {vhost, defaultType} = run.journal
  // With a different default, clients that omit the queue type could not declare the new queues.
  if (remainingCount === 0 && defaultType !== undefined)
    await vhosts.update(client, vhost, {default_queue_type: defaultType})
  return remainingCount === 0
}
