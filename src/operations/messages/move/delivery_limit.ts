import * as parameters from '../../../client/api/parameters.ts'
import * as policies from '../../../client/api/policies/index.ts'
import {fetchPolicyRules} from '../../../client/api/policies/rules.ts'
import * as queues from '../../../client/api/queues/index.ts'
import * as shovels from '../../../client/api/shovels.ts'
import {ignoreNotFound} from '../../../client/broker_errors.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {ToolError} from '../../../lib/errors.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {formatList} from '../../../lib/text.ts'
import {toExactPattern} from '../../../model/byte_pattern.ts'
import {supports} from '../../../model/capabilities.ts'
import {type PolicyRules, resolvePossiblePolicies} from '../../../model/effective_policy.ts'
import type {NamedPolicy} from '../../../model/policy.ts'
import type {Queue} from '../../../model/queue.ts'
import {Retention, type RetryDelay} from '../../../model/retention.ts'
import {followExceededLimit, inferContents} from '../../../model/risks/requeues.ts'
import {type Risk, toRisk} from '../../../model/risks/risk.ts'
import type {VhostState} from '../../../model/vhost_state.ts'
import {fetchFreshDepth, type ResourceRef} from '../../state/counts.ts'
import {loadVhost, loadWholeVhost, withoutTemporaryPolicies} from '../../state/load.ts'
import {measureRisks} from '../../state/risks.ts'
import {generateMoveName, isAbandoned, isUnusedMovePolicy, toMoveNamePattern} from '../../temporary.ts'

// A shovel requeues the messages that it has prefetched when it ends or fails, and those that the destination rejects.
// The delivery counts of a quorum queue's messages are unknown, so any requeue may exceed its delivery limit.

/**
 * The `delivery-limit` that a quorum queue gets while messages are moved out of it, so that requeuing drops none. It is not
 * -1 (unlimited), which requires RabbitMQ 4.0 and makes the queue put requeued messages at its tail.
 */
export const raisedLimit = 1_000_000

export type SourceQueue = Pick<Queue, 'vhost' | 'name' | 'type' | 'arguments'>

/** How a move deals with the delivery limit and the delayed retry of its source. Empty if it has neither. */
export interface DeliveryLimitPlan {
  /** A copy of the queue's policy that raises the limit or suspends delayed retry, and applies to this queue only. */
  temporaryPolicy?: NamedPolicy
  /** Set if rmqctl cannot raise the limit, so that the queue may drop or dead-letter requeued messages. */
  risk?: Risk | undefined
  /** The queue's delayed retry, unless `temporaryPolicy` suspends it. */
  retryDelay?: RetryDelay | undefined
  /** Whether the queue has delayed retry, even if `temporaryPolicy` suspends it. */
  hasRetryDelay?: boolean
  /** The delivery limit before rmqctl raises it: the lowest if several policies may apply, `Infinity` for none. */
  limit?: number
}

/** Returns the plan for a limit that cannot be raised. `reason` completes "may drop … at its delivery limit, ". */
export const toRiskyPlan = ({vhost, name}: ResourceRef, reason: string): DeliveryLimitPlan => ({
  risk: toRisk(
    {kind: 'queue', vhost, name},
    {cause: 'requeue', when: 'now', detail: `may drop requeued messages at its delivery limit, ${reason}`},
  ),
})

/** The temporary policies of moves are ignored, because they can be deleted at any time. */
function resolvePolicies(queue: SourceQueue, rules: PolicyRules, added: readonly NamedPolicy[] = []) {
  const permanent = rules.policies.filter((policy) => !toMoveNamePattern(queue).test(policy.name))
  return resolvePossiblePolicies({queue: queue.name, type: queue.type}, {...rules, policies: [...permanent, ...added]})
}

/**
 * Returns the limits and dead-letter settings of a queue without the temporary policy of a move: one result for each
 * policy that may apply. `effective_policy_definition` is not used, because it lags behind with the statistics.
 *
 * @param added policies to regard as set
 */
export const listPermanentRetentions = (queue: SourceQueue, rules: PolicyRules, added?: readonly NamedPolicy[]) =>
  resolvePolicies(queue, rules, added).map((policy) => new Retention(queue, policy, rules.version))

/**
 * Returns the names of the queues to which `queue` dead-letters the messages that exceed its delivery limit. Returns an
 * empty array if any such message may be lost instead.
 *
 * @param mayWait whether to measure the room in a queue with a length limit, which takes seconds; see `measureRisks`
 */
export async function fetchDeadLetterQueues(
  client: HttpClient,
  queue: SourceQueue,
  {mayWait}: {mayWait: boolean},
): Promise<string[]> {
  const {vhost, name} = queue
  const retentions = listPermanentRetentions(queue, await fetchPolicyRules(client, vhost))
  const exchanges = retentions.flatMap((each) => each.deadLetterExchange ?? [])
  if (exchanges.length < retentions.length) return []
  const keys = retentions.flatMap((each) => each.deadLetterKey ?? [])
  const needs = {queues: [name, ...keys.filter(Boolean)], exchanges}
  const routes = withoutTemporaryPolicies(await loadVhost(client, vhost, needs))
  if (!routes.findQueue(name)) return []
  const dependsOnKeys = keys.length < retentions.length && followExceededLimit(routes, name).risks.length > 0
  const loaded = dependsOnKeys && !routes.facts.hasAllQueues ? await loadWholeVhost(client, vhost) : routes
  if (!loaded.findQueue(name)) return []
  const contents = dependsOnKeys ? inferContents(loaded, name) : undefined
  const follow = (state: VhostState) => followExceededLimit(state, name, contents)
  const measured = mayWait ? (await measureRisks(client, loaded, (state) => follow(state).risks)).state : loaded
  return follow(measured).deadLetterQueues
}

/** Returns the text of a warning that messages which reach the delivery limit of queue `name` go to `deadLetterQueues`. */
export const describeDeadLettering = (name: string, deadLetterQueues: readonly string[]): string =>
  `messages that reach the delivery limit of '${name}' meanwhile go to ${formatList(deadLetterQueues.map((each) => `'${each}'`))}`

/**
 * Determines how to keep a queue from dropping or delaying requeued messages. Changes nothing.
 *
 * @see https://www.rabbitmq.com/docs/quorum-queues#poison-message-handling
 */
export async function planDeliveryLimit(client: HttpClient, queue: SourceQueue): Promise<DeliveryLimitPlan> {
  if (queue.type !== 'quorum') return {}
  const rules = await fetchPolicyRules(client, queue.vhost)
  const plan = suspendRetryDelay(toDeliveryLimitPlan(queue, rules), queue, rules)
  return {...plan, ...readPermanentSettings(listPermanentRetentions(queue, rules))}
}

/** Returns the settings of a queue with one of these `retentions` that its temporary policy may hide. */
export const readPermanentSettings = (retentions: readonly Retention[]): {limit: number; hasRetryDelay: boolean} => ({
  limit: Math.min(...new Set(retentions.map((each) => each.limit('delivery-limit')))),
  hasRetryDelay: findRetryDelay(retentions) !== undefined,
})

/**
 * Returns `{}` if a quorum queue has no delivery limit, a `temporaryPolicy` that raises it, or a `risk` if no policy
 * can raise it or it is uncertain which policy applies.
 */
export function toDeliveryLimitPlan(queue: SourceQueue, rules: PolicyRules): DeliveryLimitPlan {
  const isLimited = (retention: Retention) => retention.limit('delivery-limit') < raisedLimit
  if (!listPermanentRetentions(queue, rules).some(isLimited)) return {}
  const temporaryPolicy = copyPolicy(queue, rules)
  if (!temporaryPolicy) return toRiskyPlan(queue, 'which cannot be raised because it is uncertain which policy applies')
  if (!listPermanentRetentions(queue, rules, [temporaryPolicy]).some(isLimited)) return {temporaryPolicy}
  return toRiskyPlan(queue, 'which cannot be raised because a queue argument or an operator policy sets it')
}

/**
 * Extends `plan` so that its policy also suspends the queue's delayed retry. Sets `retryDelay` instead if the version
 * or an operator policy prevents that, or it is uncertain which policy applies.
 */
export function suspendRetryDelay(plan: DeliveryLimitPlan, queue: SourceQueue, rules: PolicyRules): DeliveryLimitPlan {
  const retryDelay = findRetryDelay(listPermanentRetentions(queue, rules))
  if (!retryDelay) return plan
  if (!supports(rules.version, 'delayedRetryPolicies')) return {...plan, retryDelay}
  const temporaryPolicy = copyPolicy(queue, rules, {'delayed-retry-type': 'disabled'})
  const isSuspended = temporaryPolicy && !findRetryDelay(listPermanentRetentions(queue, rules, [temporaryPolicy]))
  return isSuspended ? {...plan, temporaryPolicy} : {...plan, retryDelay}
}

/**
 * Checks that no operator policy gives delayed retry to the temporary quorum queue `name`. rmqctl deletes such a queue once
 * it has no ready message, and `countReady` itself would delay one.
 *
 * @throws ToolError (69)
 */
export function assertNoRetryDelay({vhost, name}: ResourceRef, rules: PolicyRules): void {
  const queue = {vhost, name, type: 'quorum', arguments: {}}
  if (!findRetryDelay(listPermanentRetentions(queue, {...rules, policies: []}))) return
  const reason = 'the delayed retry of an operator policy could make a temporary queue lose messages'
  throw new ToolError(`${reason}. Exclude rmqctl-* from that policy.`, 'unavailable')
}

/** Returns the delayed retry that a queue with one of these `retentions` may have. */
export const findRetryDelay = (retentions: readonly Retention[]) =>
  retentions.find((each) => each.retryDelay)?.retryDelay

/** Returns the policy of a queue with a raised delivery limit, or `undefined` if several policies may apply. */
export function copyPolicy(
  queue: SourceQueue,
  rules: PolicyRules,
  overrides: JsonObject = {},
): NamedPolicy | undefined {
  const [policy, ...alternatives] = new Set(resolvePolicies(queue, rules).map((candidate) => candidate.policy))
  if (alternatives.length > 0) return undefined
  return {
    vhost: queue.vhost,
    name: generateMoveName(queue),
    pattern: toExactPattern(queue.name),
    'apply-to': 'queues',
    priority: Number(policy?.priority ?? 0) + 1,
    definition: {...policy?.definition, 'delivery-limit': raisedLimit, ...overrides},
  }
}

/**
 * Sets the temporary policy that raises a queue's delivery limit, and deletes such policies that killed commands have
 * left in the virtual host. Does nothing if the policy is already set.
 *
 * Call it before each shovel or fetch that may requeue messages. While this command is suspended, another may mistake
 * the policy for abandoned and delete it.
 */
export async function raiseDeliveryLimit(client: HttpClient, {temporaryPolicy}: DeliveryLimitPlan): Promise<void> {
  if (!temporaryPolicy) return
  const {vhost, name, ...policy} = temporaryPolicy
  const existing = await policies.listInVhost(client, 'policies', vhost)
  if (existing.some((each) => each.name === name)) return
  await policies.set(client, 'policies', vhost, name, policy)
  for (const abandoned of existing.filter((each) => isAbandoned(each.name, 'move')))
    if (isUnusedMovePolicy(abandoned, await parameters.listInVhost(client, vhost)))
      await clearTemporaryPolicy(client, {temporaryPolicy: abandoned})
}

/** The last shovel of a move can get a message from the one before it, and so requeue it for the second time. */
const requeuesPerMove = 2

/**
 * Deletes the temporary policy of `source`, unless the shovel still exists and may yet requeue messages.
 *
 * @param mayBeAtLimit whether the shovel may have prefetched a message that others have brought to its delivery limit
 */
export async function restoreDeliveryLimit(
  client: HttpClient,
  source: ResourceRef & DeliveryLimitPlan,
  shovelName: string,
  mayBeAtLimit = true,
): Promise<void> {
  const {vhost, temporaryPolicy, hasRetryDelay, limit = 0} = source
  if (!temporaryPolicy || (await shovels.isDefined(client, vhost, shovelName))) return
  const needsPolicy = mayBeAtLimit || hasRetryDelay || limit < requeuesPerMove
  // The queue learns asynchronously that the shovel has ended, and only then requeues its messages.
  if (needsPolicy && (await queues.exists(client, vhost, source.name))) await fetchFreshDepth(client, source)
  await clearTemporaryPolicy(client, source)
}

/** Deletes the temporary policy that raises a queue's delivery limit, if it exists. */
export async function clearTemporaryPolicy(client: HttpClient, {temporaryPolicy: policy}: DeliveryLimitPlan) {
  if (policy) await ignoreNotFound(policies.clear(client, 'policies', policy.vhost, policy.name))
}
