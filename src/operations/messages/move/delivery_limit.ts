import * as parameters from '../../../client/api/parameters.js'
import * as policies from '../../../client/api/policies/index.js'
import {fetchPolicyRules} from '../../../client/api/policies/rules.js'
import * as queues from '../../../client/api/queues/index.js'
import * as shovels from '../../../client/api/shovels.js'
import {ignoreNotFound} from '../../../client/broker_errors.js'
import type {HttpClient} from '../../../client/http/client.js'
import {formatList} from '../../../lib/text.js'
import {toExactPattern} from '../../../model/byte_pattern.js'
import {type EffectivePolicy, type PolicyRules, resolvePossiblePolicies} from '../../../model/effective_policy.js'
import type {NamedPolicy} from '../../../model/policy.js'
import type {Queue} from '../../../model/queue.js'
import {Retention} from '../../../model/retention.js'
import {followExceededLimit, inferContents} from '../../../model/risks/requeues.js'
import {type Risk, toRisk} from '../../../model/risks/risk.js'
import type {VhostState} from '../../../model/vhost_state.js'
import {fetchFreshDepth, type ResourceRef} from '../../state/counts.js'
import {loadVhost, loadWholeVhost, withoutTemporaryPolicies} from '../../state/load.js'
import {measureRisks} from '../../state/risks.js'
import {generateMoveName, isAbandoned, isUnusedMovePolicy, toMoveNamePattern} from '../../temporary.js'

// A shovel requeues the messages that it has prefetched when it ends or fails, and those that the destination rejects.
// The delivery counts of a quorum queue's messages are unknown, so any requeue may exceed its delivery limit.

/**
 * The `delivery-limit` that a quorum queue gets while messages are moved out of it, so that requeuing drops none. It is not
 * -1 (unlimited), which requires RabbitMQ 4.0 and makes the queue put requeued messages at its tail.
 */
export const raisedLimit = 1_000_000

type SourceQueue = Pick<Queue, 'vhost' | 'name' | 'type' | 'arguments'>

/** How a move deals with the delivery limit of its source. Empty if there is no limit. */
export interface DeliveryLimitPlan {
  /** A copy of the queue's policy that raises the limit, and applies to this queue only. */
  temporaryPolicy?: NamedPolicy
  /**
   * Set if rmqctl cannot raise the source queue's delivery limit, so that the queue may drop or dead-letter messages
   * that the move requeues.
   */
  risk?: Risk
}

/**
 * Returns the `DeliveryLimitPlan` for a queue whose delivery limit cannot be raised. It holds only the risk of loss.
 *
 * @param reason completes the text "may drop requeued messages at its delivery limit, …"
 */
export const toRiskyPlan = ({vhost, name}: ResourceRef, reason: string): DeliveryLimitPlan => ({
  risk: toRisk(
    {kind: 'queue', vhost, name},
    {cause: 'requeue', when: 'now', detail: `may drop requeued messages at its delivery limit, ${reason}`},
  ),
})

/**
 * Lists the policies of a queue's virtual host, except the temporary policies of moves out of the queue, which can be
 * deleted at any time.
 */
const listPermanentPolicies = (queue: SourceQueue, rules: PolicyRules) =>
  rules.policies.filter((policy) => !toMoveNamePattern(queue).test(policy.name))

/**
 * Returns the limits and dead-letter settings that a queue has without the temporary policy that a move sets on it.
 * There is one result for each policy that may apply. The queue's `effective_policy_definition` is not used, because it
 * lags by up to one statistics interval.
 */
export function listPermanentRetentions(queue: SourceQueue, rules: PolicyRules): Retention[] {
  const permanentRules = {...rules, policies: listPermanentPolicies(queue, rules)}
  return resolvePossiblePolicies({queue: queue.name, type: queue.type}, permanentRules).map(
    (policy) => new Retention(queue, policy, rules.version),
  )
}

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
 * Determines how to keep a queue from dropping requeued messages. Changes nothing.
 *
 * @see https://www.rabbitmq.com/docs/quorum-queues#poison-message-handling
 */
export const planDeliveryLimit = async (client: HttpClient, queue: SourceQueue): Promise<DeliveryLimitPlan> =>
  queue.type === 'quorum' ? toDeliveryLimitPlan(queue, await fetchPolicyRules(client, queue.vhost)) : {}

/**
 * Determines from the given policies whether a quorum queue has a delivery limit, which the requeues of a move could
 * exceed. Returns `{}` if not, a `temporaryPolicy` that raises the limit, or a `risk` of message loss if no policy can
 * raise it or it is uncertain which policy applies.
 */
export function toDeliveryLimitPlan(queue: SourceQueue, rules: PolicyRules): DeliveryLimitPlan {
  const {vhost, name, type} = queue
  const permanentPolicies = listPermanentPolicies(queue, rules)
  const resolve = (policies: NamedPolicy[]) => resolvePossiblePolicies({queue: name, type}, {...rules, policies})
  const isLimited = (policy: EffectivePolicy) =>
    new Retention(queue, policy, rules.version).limit('delivery-limit') < raisedLimit
  const candidates = resolve(permanentPolicies)
  if (!candidates.some(isLimited)) return {}

  const [policy, ...alternatives] = new Set(candidates.map((candidate) => candidate.policy))
  if (alternatives.length > 0)
    return toRiskyPlan(queue, 'which cannot be raised because it is uncertain which policy applies')
  const temporaryPolicy = {
    vhost,
    name: generateMoveName(queue),
    pattern: toExactPattern(name),
    'apply-to': 'queues',
    priority: Number(policy?.priority ?? 0) + 1,
    definition: {...policy?.definition, 'delivery-limit': raisedLimit},
  }
  if (!resolve([...permanentPolicies, temporaryPolicy]).some(isLimited)) return {temporaryPolicy}
  return toRiskyPlan(queue, 'which cannot be raised because a queue argument or an operator policy sets it')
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

/**
 * Deletes the temporary policy that raises the delivery limit of the queue `source`. Does nothing if the shovel
 * `shovelName` still exists, because it may yet requeue messages.
 */
export async function restoreDeliveryLimit(
  client: HttpClient,
  source: ResourceRef & DeliveryLimitPlan,
  shovelName: string,
): Promise<void> {
  const {vhost, temporaryPolicy} = source
  if (!temporaryPolicy || (await shovels.isDefined(client, vhost, shovelName))) return
  // The queue learns asynchronously that the shovel has ended, and only then requeues its messages.
  if (await queues.exists(client, vhost, source.name)) await fetchFreshDepth(client, source)
  await clearTemporaryPolicy(client, source)
}

/** Deletes the temporary policy that raises a queue's delivery limit, if it exists. */
export async function clearTemporaryPolicy(client: HttpClient, {temporaryPolicy: policy}: DeliveryLimitPlan) {
  if (policy) await ignoreNotFound(policies.clear(client, 'policies', policy.vhost, policy.name))
}
