import {groupBy} from '../../../lib/collections.ts'
import {
  findPolicyBlocker,
  findUnknownPolicy,
  type PolicyBlocker,
  resolveEffectivePolicy,
} from '../../../model/effective_policy.ts'
import {affectsExchanges, type NamedPolicy} from '../../../model/policy.ts'
import type {QueueSnapshot} from '../../snapshot/history.ts'
import {type ClusterView, healthRule} from '../cluster_view.ts'
import {queueCommandArgs, type RuleFinding} from '../finding.ts'

/** Reports policies whose pattern is too slow to evaluate, or uses syntax that JavaScript lacks. */
export const uncheckedPoliciesRule = healthRule('unchecked-policies', 'unknown', (cluster) =>
  listUnknownPolicies(cluster).map((policy) => {
    const kind = cluster.snapshot.operatorPolicies.includes(policy) ? 'operator policy' : 'policy'
    return {
      objects: [{kind, vhost: policy.vhost, name: policy.name}],
      message: 'has a pattern that cannot be evaluated, so the objects that it may apply to were not fully checked',
    }
  }),
)

function listUnknownPolicies(cluster: ClusterView): NamedPolicy[] {
  const targets = [
    ...cluster.queues.map(({vhost, name, type}) => ({vhost, queue: name, type})),
    ...cluster.snapshot.exchanges.map(({vhost, name}) => ({vhost, exchange: name})),
  ]
  return [...new Set(targets.flatMap((target) => findUnknownPolicy(target, cluster.policyRules(target.vhost)) ?? []))]
}

/**
 * Reports policies that match a queue but apply to no queue or exchange. A catch-all that is only overridden by
 * narrower policies of higher priority is not reported.
 */
export const ineffectivePolicyRule = healthRule('ineffective-policy', 'unused', (cluster) => {
  const {policies} = cluster.snapshot
  if (policies.length === 0) return []
  const uncheckedVhosts = new Set(listUnknownPolicies(cluster).map(({vhost}) => vhost))
  const queuesByPolicy = groupQueuesByPolicy(cluster, uncheckedVhosts)
  return policies
    .filter((policy) => !uncheckedVhosts.has(policy.vhost) && !queuesByPolicy.has(policy))
    .flatMap((policy) => explainIneffectivePolicy(policy, cluster, queuesByPolicy) ?? [])
})

type QueuesByPolicy = Map<NamedPolicy | undefined, QueueSnapshot[]>

/** A policy that applies only to exchanges maps to an empty array. */
function groupQueuesByPolicy(cluster: ClusterView, uncheckedVhosts: ReadonlySet<string>): QueuesByPolicy {
  const {queues, exchanges} = cluster.snapshot
  const queuesByPolicy: QueuesByPolicy = new Map()
  for (const reported of exchanges.filter(({vhost}) => !uncheckedVhosts.has(vhost))) {
    const {policy} = resolveEffectivePolicy({exchange: reported.name, reported}, cluster.policyRules(reported.vhost))
    if (policy && affectsExchanges(policy.definition)) queuesByPolicy.set(policy, [])
  }
  for (const [policy, group] of groupBy(queues, (queue) => cluster.resolvePolicy(queue).policy))
    queuesByPolicy.set(policy, group)
  return queuesByPolicy
}

function explainIneffectivePolicy(
  policy: NamedPolicy,
  cluster: ClusterView,
  queuesByPolicy: QueuesByPolicy,
): RuleFinding | undefined {
  const {vhost, name} = policy
  const rules = cluster.policyRules(vhost)
  const findBlocker = (queue: QueueSnapshot) => findPolicyBlocker(policy, queue, rules)
  // A policy is a fallback for queues that no other policy matches if the winning policy has a higher priority and
  // matches fewer queues.
  const isFallbackFor = (winningPolicy: NamedPolicy) =>
    Number(winningPolicy.priority) > Number(policy.priority) &&
    winningPolicy.pattern !== policy.pattern &&
    (queuesByPolicy.get(winningPolicy) ?? []).every(findBlocker)
  const intendedWinners = new Set<NamedPolicy>()
  for (const queue of cluster.inVhost(cluster.snapshot.queues, vhost)) {
    const blocker = findBlocker(queue)
    if (!blocker) continue
    if ('policy' in blocker && (intendedWinners.has(blocker.policy) || isFallbackFor(blocker.policy))) {
      intendedWinners.add(blocker.policy)
      continue
    }
    return {
      objects: [{kind: 'policy', vhost, name}],
      message: `has no effect on queue ${JSON.stringify(queue.name)} or any other, because ${formatPolicyBlocker(blocker, queue.type)}`,
      command: queueCommandArgs('describe_queue', {vhost, name: queue.name}),
    }
  }
  return undefined
}

/** Formats, as a clause, why a policy has no effect on a queue of this type. */
export const formatPolicyBlocker = (blocker: PolicyBlocker, type: string): string =>
  'setting' in blocker
    ? `${type} queues do not support its ${blocker.setting}`
    : `policy ${JSON.stringify(blocker.policy.name)} takes precedence`
