import {effectivePolicy, findObstacle, type Obstacle} from '../../../client/api/effective_policy.js'
import type {NamedPolicy} from '../../../client/api/policies.js'
import type {SeenQueue} from '../../../client/api/recent.js'
import {groupBy} from '../../../lib/text.js'
import type {Cluster} from '../cluster.js'
import {type Finding, onQueue, type Rule} from '../finding.js'

/** Somebody expects what a policy says, if it matches a queue. But only one policy is in effect for each queue. */
export const unusedPolicy: Rule<Cluster> = {
  name: 'policy-without-effect',
  level: 'unused',
  find(cluster) {
    const {policies} = cluster.now
    if (policies.length === 0) return []
    const governed = listGoverned(cluster)
    return policies
      .filter((policy) => !governed.has(policy))
      .flatMap((policy) => explain(policy, cluster, governed) ?? [])
  },
}

type Governed = Map<NamedPolicy | undefined, SeenQueue[]>

/** Lists the queues that each policy is in effect for. A policy for exchanges has none. */
function listGoverned(cluster: Cluster): Governed {
  const {queues, exchanges} = cluster.now
  const governed: Governed = new Map()
  for (const {vhost, name} of exchanges)
    governed.set(effectivePolicy({exchange: name}, cluster.policyRules(vhost)).policy, [])
  const policyOf = ({vhost, name, type}: SeenQueue) =>
    effectivePolicy({queue: name, type}, cluster.policyRules(vhost)).policy
  for (const [policy, own] of groupBy(queues, policyOf)) governed.set(policy, own)
  return governed
}

type Found = Pick<Finding, 'objects' | 'message' | 'command'>

/** Finds out why a policy has no effect on the queues that it matches. Nothing if it matches none, or if that is meant. */
function explain(policy: NamedPolicy, cluster: Cluster, governed: Governed): Found | undefined {
  const {vhost, name} = policy
  const rules = cluster.policyRules(vhost)
  const matched = new Map(
    cluster.now.queues.flatMap((queue) => {
      const obstacle = queue.vhost === vhost && findObstacle(policy, queue, rules)
      return obstacle ? [[queue, obstacle] as const] : []
    }),
  )
  for (const [queue, obstacle] of matched) {
    if ('policy' in obstacle && isFallback(policy, obstacle.policy, matched, governed)) continue
    return {
      objects: [{kind: 'policy', vhost, name}],
      message: `has no effect on queue ${JSON.stringify(queue.name)} or any other, since ${obstacleText(obstacle, queue.type)}`,
      command: onQueue('describe_queue', {vhost, name: queue.name}),
    }
  }
  return undefined
}

/** Says as a clause why a policy has no effect on a queue of this type. */
export const obstacleText = (obstacle: Obstacle, type: string): string =>
  'setting' in obstacle
    ? `${type} queues do not support its ${obstacle.setting}`
    : `policy ${JSON.stringify(obstacle.policy.name)} goes before it`

/** Whether a policy is for queues that no other one is meant for: the other has a higher priority and matches fewer queues. */
const isFallback = (
  policy: NamedPolicy,
  other: NamedPolicy,
  matched: ReadonlyMap<SeenQueue, unknown>,
  governed: Governed,
): boolean =>
  Number(other.priority) > Number(policy.priority) &&
  other.pattern !== policy.pattern &&
  (governed.get(other) ?? []).every((queue) => matched.has(queue))
