import {countCutOff} from '../../client/api/messages/fetch_limits.ts'
import type {ReceivedMessage} from '../../client/api/messages/index.ts'
import {createNullHeaderWarner} from '../../client/api/messages/losses.ts'
import {runCheck} from '../../client/http/revalidation.ts'
import {ToolError} from '../../lib/errors.ts'
import {pluralize} from '../../lib/text.ts'
import type {Queue} from '../../model/queue.ts'
import {backUpMessages} from '../../operations/messages/backup/backup.ts'
import {createLossError} from '../../operations/messages/backup/exceeded_messages.ts'
import {type Look, lookAtMessages} from '../../operations/messages/backup/look.ts'
import {assertHarmless, createRefusal, findCap} from '../../operations/messages/backup/read_checks.ts'
import {assertNoneCutOff, assertNoneDelayed, assertSingle} from '../../operations/messages/backup/result_checks.ts'
import {describeDeadLettering} from '../../operations/messages/move/delivery_limit.ts'
import {distinctiveBytes} from '../../operations/messages/move/sample.ts'
import {readQueueLength} from '../../operations/messages/ordered_peek.ts'
import {findPeekDelay, type PeekPlan, planPeek, withPeeks} from '../../operations/messages/peek.ts'
import {assertDeadLettersArrive} from '../../operations/state/risks.ts'
import {warnOfRequeues} from '../views/messages.ts'
import {type Read, Results} from './results.ts'

/** Checks a read whose first request fetches `peekCount` messages, and returns the cap on a request, if one applies. */
async function checkRead(read: Read, plan: PeekPlan, kind: 'look' | 'removal' | 'backup', peekCount: number) {
  const {client, queue} = read
  const cap = read.isLossAllowed ? undefined : await assertHarmless(client, {queue, plan, peekCount, kind})
  if (plan.deadLetterQueues.length > 0) client.warn(`${describeDeadLettering(queue.name, plan.deadLetterQueues)}.`)
  return cap
}

/** Shows, saves or summarises the first messages of a classic or a quorum queue, and leaves them there. */
export async function lookAtQueue(read: Read): Promise<void> {
  const {client, context, queue, query, isLossAllowed, output, count: wanted = 1} = read
  const survey = read.mode === 'summary' ? 'summary' : query.isSearch ? 'search' : undefined
  const [plan] = await Promise.all([planPeek(client, queue, 0, true), query.load(client, queue.vhost)])
  const safeCount = findCap({queue, plan, kind: 'look'}).count
  const peekCount = read.count ?? (survey ? safeCount : 1)
  const cap = await checkRead(read, plan, 'look', peekCount)
  const count = cap?.count ?? peekCount
  const truncate = query.uses('payload') ? undefined : survey === 'summary' ? distinctiveBytes : read.truncate
  const look = await withPeeks(client, context, plan, async (peek) => {
    const taken = await lookAtMessages(client, context, {queue, plan, peek, count, truncate, isLossAllowed, survey})
    const {received, counted, lostCount} = taken
    warnOfRequeues(context.io, queue.name, plan, counted)
    // The length of the queue was stale.
    if (cap && received.length >= count && received.at(-1)?.message_count && lostCount === 0)
      throw createRefusal(cap.reason, 'nothing was shown or saved')
    if (output.file && read.count === undefined && !survey) assertSingle(queue.name, received, safeCount)
    await reportLook(read, taken, safeCount)
    return taken
  })
  // A look that delays messages itself has fetched them.
  if (queue.type === 'quorum' && look.received.length < wanted && !survey && !findPeekDelay(plan, count))
    await assertNoneDelayed(client, queue, look.received.length, output.isFile)
}

/** @param safeCount the most messages that a look may read */
async function reportLook(read: Read, {received, lostCount, hiddenCount}: Look, safeCount: number): Promise<void> {
  const {client, queue, query, count = 1} = read
  const length = readQueueLength(received) + (query.isSearch ? hiddenCount : 0)
  const results = new Results(read)
  await results.add(received)
  await results.finish({queue: queue.name, inspected: received.length, ready: length})
  if (lostCount > 0 && !read.isLossAllowed) throw createLossError(queue.name, lostCount)
  // Without --count, a summary or a search is content with any number.
  assertNoneCutOff(queue.name, received.length, await countCutOff(client, received, count))
  const isCountTooLow = read.count === received.length && hiddenCount === 0 && length <= safeCount
  await results.assertConclusive(length - received.length, isCountTooLow ? 'Omit --count.' : describeFullSearch(queue))
}

function describeFullSearch({type}: Queue): string {
  const move =
    type === 'quorum' ? 'move the messages to a classic queue with move_messages, or take them' : 'take the messages'
  return `To search all, stop any consumers, and ${move} out with --remove --count all --output-file. Search that file, and publish it back with publish_message --from, which has --where too.`
}

/** Prints or saves the first messages of a classic or a quorum queue, and removes or rejects them. */
export async function removeFromQueue(read: Read, ackMode: 'remove' | 'reject'): Promise<void> {
  const {client, context, queue, isLossAllowed, output, count: wanted = 1} = read
  const {file, format, isChunked} = output
  const needsRoute = ackMode === 'reject' && !isLossAllowed
  const guard = needsRoute && (await runCheck(client, () => assertDeadLettersArrive(client, queue)))
  const isForRestore = output.isFile || (ackMode === 'remove' && format.startsWith('json'))
  const firstCount = isChunked ? 1 : wanted
  const plan = await planPeek(client, queue, isLossAllowed ? 0 : firstCount, true)
  const cap = await checkRead(read, plan, isForRestore ? 'backup' : 'removal', firstCount)
  const warnOfNulls = createNullHeaderWarner((warning) => client.warn(warning))
  const print = (received: ReceivedMessage[]) => {
    if (format !== 'raw') warnOfNulls(received)
    return output.print(queue.name, received)
  }
  await withPeeks(client, context, plan, async (peek) => {
    const isBackup = isForRestore && !isLossAllowed
    const count = cap?.count ?? wanted
    const options = {queue, plan, peek, count, ackMode, isChunked, isBackup, isLossAllowed, file, print}
    const writer = guard ? client.withGuard(guard) : client
    const {removed, remainingCount, cutOffCount} = await backUpMessages(writer, context, options)
    if (file) file.remainingCount = remainingCount
    if (output.count === 0 && (output.printer.isObjectFormat || format === 'text')) await print([])
    assertNoneCutOff(queue.name, removed, cutOffCount)
    if (cap && remainingCount)
      throw new ToolError(
        `${pluralize(remainingCount, 'more message was', 'more messages were')} not fetched: ${cap.reason}`,
        'partial',
      )
  })
  const fetchedCount = file?.count ?? output.count
  if (queue.type === 'quorum' && fetchedCount < wanted)
    await assertNoneDelayed(client, queue, fetchedCount, isForRestore || plan.hasRetryDelay === true)
}
