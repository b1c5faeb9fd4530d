import * as messages from '../../../client/api/messages/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {Queue} from '../../../model/queue.js'
import type {Context} from '../../../output/context.js'
import {describeDisorder, OrderedPeek} from '../ordered_peek.js'
import {awaitingRequeues, findPeekDelay, type Peek, type PeekPlan} from '../peek.js'
import {returnExceeded} from './exceeded_messages.js'

interface LookOptions {
  queue: Queue
  plan: PeekPlan
  peek: Peek
  count: number
  /** The broker may then shorten the payloads to this many bytes. */
  truncate: number | undefined
  isLossAllowed: boolean
}

interface Look {
  received: messages.ReceivedMessage[]
  /** Every fetch that has counted toward the delivery limit of a message that is still in the queue. */
  counted: messages.ReceivedMessage[]
  /** How many messages have exceeded the delivery limit, and have not returned to the queue exactly. */
  lostCount: number
}

/** A classic queue requeues this many messages before another command can start. */
const quickRequeueCount = 100

/** Fetches the first messages of a queue, and leaves it with the same messages in the same order if it can. */
export async function lookAtMessages(client: HttpClient, {io, shutdown}: Context, options: LookOptions): Promise<Look> {
  const {queue, plan, peek, count, isLossAllowed} = options
  // The response may be the only copy of a message that is at the delivery limit.
  const truncate = plan.risk ? undefined : options.truncate
  // Delayed messages do not come round again, and the rotation of a whole queue may be what the user wants to avoid.
  const skipsRotation = findPeekDelay(plan, count) || (isLossAllowed && plan.reorders === 'all')
  const counted = new Set<messages.ReceivedMessage>()
  let lostCount = 0
  const peekOptions = {
    plan: skipsRotation ? {...plan, reorders: undefined} : plan,
    isQuick: count === 1,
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
  const run = () => OrderedPeek.run(count, peekOptions)
  const isSlowToRequeue = queue.type !== 'quorum' && count > quickRequeueCount
  const request = isSlowToRequeue ? awaitingRequeues(client, queue, run) : run()
  const removeHook = plan.risk && shutdown.addHook(async () => void (await request))
  const look = await request.finally(removeHook)
  if (look.obstacle) client.warn(describeDisorder(queue.name, look.obstacle))
  return {received: look.selectFirst(count), counted: [...counted], lostCount}
}
