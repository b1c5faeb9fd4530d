import {nodeSupports} from '../../client/api/versions.js'
import type {HttpClient} from '../../client/http/client.js'
import {HttpError, isTransient, TooLarge, ToolError} from '../../lib/errors.js'
import type {Queue} from '../../model/queue.js'
import type {Context} from '../../output/context.js'
import {checkTag} from '../preflight.js'
import {
  clearTemporaryPolicy,
  type DeliveryLimitPlan,
  planDeliveryLimit,
  raiseDeliveryLimit,
  toRiskyPlan,
} from './move/delivery_limit.js'
import {withRouteCleanup} from './move/route.js'

// A peek fetches messages and requeues them. A quorum queue drops those that are at its delivery limit. RabbitMQ 4.3
// does not count requeues, but still drops them if the request is aborted, or fetches more than about 30 messages.

/** Sends a request that requeues messages. */
export type Peek = <T>(request: () => Promise<T>) => Promise<T>

/** Determines how to keep a queue from dropping the messages of a peek. Changes nothing. */
export async function planPeek(client: HttpClient, queue: Queue): Promise<DeliveryLimitPlan> {
  const plan = await planDeliveryLimit(client, queue)
  const reason = plan.temporaryPolicy && (await checkTag(client, {purpose: 'raise it meanwhile', tag: 'policymaker'}))
  return reason ? toRiskyPlan(queue, `and ${reason}`) : plan
}

/** Returns which messages a peek reorders; see `DrainOptions.reorders`. */
export async function findReordering(client: HttpClient, {type}: Queue) {
  if (type !== 'quorum') return undefined
  return (await nodeSupports(client, 'requeueAtTail')) ? 'redelivered' : 'requeued'
}

/** The broker requeues messages before it responds, but may hold those of an abandoned request indefinitely. */
function mayHoldMessages(error: unknown): boolean {
  if (!(error instanceof ToolError) || error instanceof TooLarge) return false
  return isTransient(error) && !HttpError.is(error.cause, 400)
}

/** Runs `work`, whose peeks raise the delivery limit as planned. Restores it afterwards, or before an early exit. */
export async function withPeeks<T>(
  client: HttpClient,
  {io, shutdown}: Context,
  plan: DeliveryLimitPlan,
  work: (peek: Peek) => Promise<T>,
): Promise<T> {
  const {temporaryPolicy} = plan
  if (!temporaryPolicy) return work((request) => request())
  let lastPeek: Promise<unknown> | undefined
  let isExiting = false
  const peek: Peek = async (request) => {
    if (isExiting) await new Promise(() => {})
    const response = raiseDeliveryLimit(client, plan).then(request)
    lastPeek = response
    return response
  }
  const restore = async () => {
    if (await lastPeek?.then(() => false, mayHoldMessages))
      io.alert(
        `Warning: the policy '${temporaryPolicy.name}' may remain, because the broker may still requeue messages. Delete it later with clear_policy.`,
      )
    else await clearTemporaryPolicy(client, plan)
  }
  const removeHook = shutdown.addHook(() => {
    isExiting = true
    return restore()
  })
  return withRouteCleanup({close: restore}, () => work(peek)).finally(removeHook)
}
