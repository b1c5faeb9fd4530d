import * as messages from '../../../client/api/messages/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {ignoreError, ToolError} from '../../../lib/errors.ts'
import {maxOf} from '../../../lib/numbers.ts'
import {pluralize} from '../../../lib/text.ts'
import type {Queue} from '../../../model/queue.ts'
import type {Context} from '../../../output/context.ts'
import {countHeld, fetchDepth} from '../../state/counts.ts'
import {countWithheld} from '../../state/delayed_messages.ts'
import {describeDisorder, maxRotatedCount, OrderedPeek} from '../ordered_peek.ts'
import {awaitingRequeues, costsAttempts, countRequeues, findPeekDelay, type Peek, type PeekPlan} from '../peek.ts'
import {createLossError, returnExceeded} from './exceeded_messages.ts'
import {createRefusal} from './read_checks.ts'

interface LookOptions {
  queue: Queue
  plan: PeekPlan
  peek: Peek
  count: number
  /** The broker may then shorten the payloads to this many bytes. */
  truncate: number | undefined
  isLossAllowed: boolean
  /** Set if the user will not see all messages, and so has not chosen to spend their attempts. */
  survey: 'summary' | 'search' | undefined
}

export interface Look {
  received: messages.ReceivedMessage[]
  /** Every fetch that has counted toward the delivery limit of a message that is still in the queue. */
  counted: messages.ReceivedMessage[]
  /** How many messages have exceeded the delivery limit, and have not returned to the queue exactly. */
  lostCount: number
  /** How many messages consumers hold, or the queue delays, by its statistics. */
  hiddenCount: number
}

/** A classic queue requeues this many messages before another command can start. */
const quickRequeueCount = 100

/**
 * Fetches the first messages of a queue, and leaves it with the same messages in the same order if it can.
 *
 * @throws ToolError (2) for a survey, if its first fetches find a message that has used half of its delivery limit
 */
export async function lookAtMessages(client: HttpClient, {io, shutdown}: Context, options: LookOptions): Promise<Look> {
  const {queue, plan, peek, count, isLossAllowed, survey} = options
  // The response may be the only copy of a message that is at the delivery limit.
  const truncate = plan.risk ? undefined : options.truncate
  // Delayed messages do not come round again, and the rotation of a whole queue may be what the user wants to avoid.
  const skipsRotation = findPeekDelay(plan, count) || (isLossAllowed && plan.reorders === 'all')
  const counted = new Set<messages.ReceivedMessage>()
  let lostCount = 0
  const peekOptions = {
    plan: skipsRotation ? {...plan, reorders: undefined} : plan,
    maxCount: count === 1 ? maxRotatedCount : undefined,
    fetch: async (size: number) => {
      const fetched = await peek(() => messages.get(client, queue, {count: size, ackMode: 'keep', truncate}))
      for (const message of fetched.slice(plan.uncounted)) counted.add(message)
      return fetched
    },
    onExceeded: async (exceeded: ReadonlyMap<number, messages.ReceivedMessage>) => {
      for (const message of exceeded.values()) counted.delete(message)
      lostCount += await returnExceeded(client, io, options, [...exceeded.values()])
    },
  }
  let obstacle: string | undefined
  const run = async () => {
    const isProbed = survey && costsAttempts(plan) && !isLossAllowed
    const probe = isProbed ? await OrderedPeek.run(1, peekOptions) : undefined
    if (lostCount > 0) throw createLossError(queue.name, lostCount)
    if (probe) assertAttemptsLeft(options, probe)
    const look = probe?.covers(count) ? probe : await OrderedPeek.run(count, peekOptions)
    obstacle = probe?.obstacle ?? look.obstacle
    return look
  }
  const reported = await fetchDepth(client, queue).catch(ignoreError(ToolError))
  const isSlowToRequeue = queue.type !== 'quorum' && count > quickRequeueCount
  const request = isSlowToRequeue ? awaitingRequeues(client, queue, run) : run()
  const removeHook = plan.risk && shutdown.addHook(async () => void (await request))
  const look = await request.finally(removeHook)
  if (obstacle) client.warn(describeDisorder(queue.name, obstacle))
  const heldCount = reported ? countHeld(reported, look.length) : 0
  if (heldCount > 0)
    client.warn(
      `consumers hold ${pluralize(heldCount, 'message')} of '${queue.name}', which a look cannot see until they stop.`,
    )
  const hiddenCount = heldCount + (reported && queue.type === 'quorum' ? Math.max(0, countWithheld(reported)) : 0)
  return {received: look.selectFirst(count), counted: [...counted], lostCount, hiddenCount}
}

function assertAttemptsLeft({queue: {name}, plan: {limit}, survey}: LookOptions, probe: OrderedPeek): void {
  const requeues = maxOf([0, ...probe.head.map((message) => countRequeues(message) + 1)])
  if (requeues < limit / 2) return
  const [verb, participle] = survey === 'summary' ? ['summarise', 'summarised'] : ['search', 'searched']
  throw createRefusal(
    `a ${survey} counts towards the delivery limit of '${name}', and one of its messages has used ${requeues} of ${limit} requeues. Move all messages to a classic queue with move_messages, and ${verb} that.`,
    `nothing was ${participle}`,
  )
}
