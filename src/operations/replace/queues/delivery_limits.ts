import * as policies from '../../../client/api/policies/index.ts'
import {fetchPolicyRules} from '../../../client/api/policies/rules.ts'
import * as queues from '../../../client/api/queues/index.ts'
import {groupValues} from '../../../lib/collections.ts'
import {ToolError} from '../../../lib/errors.ts'
import {toCanonicalJson} from '../../../lib/json.ts'
import {awaitInOrder, consumeConcurrently} from '../../../lib/parallel.ts'
import {joinPatterns} from '../../../model/byte_pattern.ts'
import {type PolicyRules, resolvePossiblePolicies} from '../../../model/effective_policy.ts'
import type {NamedPolicy} from '../../../model/policy.ts'
import type {Queue} from '../../../model/queue.ts'
import {Retention} from '../../../model/retention.ts'
import {describeRisk} from '../../../model/risks/risk.ts'
import {computeChecksum} from '../../checksums.ts'
import {
  type DeliveryLimitPlan,
  describeDeadLettering,
  fetchDeadLetterQueues,
  suspendRetryDelay,
  toDeliveryLimitPlan,
  toRiskyPlan,
} from '../../messages/move/delivery_limit.ts'
import {fetchCountIfKnown} from '../../state/counts.ts'
import {temporaryObjectName} from '../../temporary.ts'
import type {ItemRef} from '../item.ts'
import type {ReplacementRun} from '../run.ts'
import {comparedFields, temporaryDeliveryLimit} from './definition.ts'

// Closing a consumer's connection requeues messages, and so does a shovel that fails. An old quorum queue would drop
// those that are at its delivery limit.

/**
 * Plans how to keep a delivery limit from dropping messages while a queue is replaced.
 *
 * @returns a policy if the limit must be raised or a delayed retry suspended, and a risk if the limit of `queue` or its
 *   temporary queue cannot be raised. `mayDeadLetter` is true if only `queue` itself is at risk.
 */
export function planReplacementLimits(
  queue: Pick<Queue, 'vhost' | 'name' | 'type' | 'arguments'>,
  rules: PolicyRules,
): DeliveryLimitPlan & {mayDeadLetter?: boolean} {
  const {name, type} = queue
  if (type === 'stream') return {}
  const plan = type === 'quorum' ? suspendRetryDelay(toDeliveryLimitPlan(queue, rules), queue, rules) : {}
  const reason = 'because an operator policy with a delivery-limit also matches rmqctl-queue-*, its temporary queue'
  return limitsTemporaryQueue(name, rules)
    ? {...toRiskyPlan(queue, reason), ...plan}
    : {...plan, mayDeadLetter: plan.risk !== undefined}
}

/** Whether an operator policy may lower the delivery limit of the temporary queue for the queue `name`. */
export function limitsTemporaryQueue(name: string, rules: PolicyRules): boolean {
  const tempQueue = {type: 'quorum', arguments: {'x-delivery-limit': temporaryDeliveryLimit}} as const
  const target = {queue: temporaryObjectName({kind: 'queue', name}), type: tempQueue.type}
  return resolvePossiblePolicies(target, {...rules, policies: []}).some(
    (policy) => new Retention(tempQueue, policy, rules.version).limit('delivery-limit') < temporaryDeliveryLimit,
  )
}

/**
 * Raises the delivery limits of the quorum queues to be replaced, with temporary copies of their policies. Idempotent.
 *
 * @throws ToolError (2) before any change, if a queue without `allowsLoss` is at risk from a limit that cannot be
 *   raised
 */
export async function raiseDeliveryLimits(run: ReplacementRun, changedItems: readonly ItemRef[]): Promise<void> {
  const {client, journal} = run
  const {vhost} = journal
  const changedNames = new Set(changedItems.map(({name}) => name))
  const items = journal.items.filter((item) => item.kind === 'queue' && changedNames.has(item.name))
  if (items.length === 0) return
  const [rules, all] = await awaitInOrder([fetchPolicyRules(client, vhost), queues.list(client, vhost, comparedFields)])
  const liveQueues = new Map(all.map((queue) => [queue.name, queue]))
  const copies: NamedPolicy[] = []
  await consumeConcurrently(items, async (item) => {
    const queue = liveQueues.get(item.name)
    if (!queue) return
    const {temporaryPolicy, risk, mayDeadLetter} = planReplacementLimits({...queue, vhost}, rules)
    if (temporaryPolicy) copies.push(temporaryPolicy)
    if (!risk || item.allowsLoss) return
    const targets = mayDeadLetter ? await fetchDeadLetterQueues(client, {...queue, vhost}, {mayWait: true}) : []
    if (targets.length > 0) client.warn(`${describeDeadLettering(item.name, targets)}.`)
    else if ((await fetchCountIfKnown(client, item)) !== 0)
      throw new ToolError(`${describeRisk(risk)}. To replace it anyway, add --allow-data-loss.`, 'differs')
  })
  // Queues share a policy, because the broker matches all queues again whenever one is set.
  for (const equalCopies of groupValues(copies, ({priority, definition}) => toCanonicalJson([priority, definition]))) {
    const [{priority, definition}] = equalCopies
    for (const {pattern} of joinPatterns(equalCopies, (copy) => copy.pattern)) {
      const policy = {pattern, 'apply-to': 'queues', priority, definition}
      await policies.set(client, 'policies', vhost, `${run.name}.${computeChecksum(policy)}`, policy)
    }
  }
}
