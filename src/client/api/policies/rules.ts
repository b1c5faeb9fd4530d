import {groupBy} from '../../../lib/collections.ts'
import {ignoreError, ignoreStatus} from '../../../lib/errors.ts'
import {concurrency, mapConcurrently} from '../../../lib/parallel.ts'
import {supports} from '../../../model/capabilities.ts'
import {
  combinePolicies,
  findUnknownPolicy,
  type PolicyRules,
  resolvePossiblePolicies,
} from '../../../model/effective_policy.ts'
import type {Queue} from '../../../model/queue.ts'
import {VhostNotFound} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import * as overview from '../overview.ts'
import {listInVhost} from './index.ts'

/** Fetches the policies of a virtual host, or of all: `GET /api/policies[/{vhost}]` and `GET /api/operator-policies[/{vhost}]`. */
export async function fetchPolicyRules(client: HttpClient, vhost: string | undefined): Promise<PolicyRules> {
  const [{rabbitmq_version: version}, policies, operatorPolicies] = await Promise.all([
    overview.get(client),
    listInVhost(client, 'policies', vhost),
    listInVhost(client, 'operator-policies', vhost),
  ])
  return {policies, operatorPolicies, version}
}

/**
 * Adds `operator_policy` and `effective_policy_definition` to queues. Before 4.2.5 only the statistics have these fields, so
 * they are derived from `GET /api/policies/{vhost}` and `GET /api/operator-policies/{vhost}`. A queue is returned unchanged
 * if its policies cannot be read or matched, or if two operator policies tie for the highest priority.
 *
 * @param queues must have the fields `vhost`, `name`, `type` and `policy`
 */
export async function withEffectivePolicies(client: HttpClient, queues: Queue[]): Promise<Queue[]> {
  const isUnresolved = (queue: Queue) => queue.effective_policy_definition === undefined
  const rulesByVhost = await fetchRulesByVhost(client, new Set(queues.filter(isUnresolved).map(({vhost}) => vhost)))
  return queues.map((queue) => {
    const rules = isUnresolved(queue) && rulesByVhost.get(queue.vhost)
    return rules ? withEffectivePolicy(queue, rules) : queue
  })
}

/** A missing or forbidden virtual host maps to `undefined`, or to empty lists if the cluster-wide lists were used. */
async function fetchRulesByVhost(client: HttpClient, vhosts: ReadonlySet<string>) {
  const fetchIfVisible = (vhost?: string) =>
    fetchPolicyRules(client, vhost).catch(ignoreStatus(401, 403)).catch(ignoreError(VhostNotFound))
  const all = vhosts.size > concurrency ? await fetchIfVisible() : undefined
  const policies = groupBy(all?.policies ?? [], ({vhost}) => vhost)
  const operatorPolicies = groupBy(all?.operatorPolicies ?? [], ({vhost}) => vhost)
  const findRules = async (vhost: string) =>
    all
      ? {...all, policies: policies.get(vhost) ?? [], operatorPolicies: operatorPolicies.get(vhost) ?? []}
      : fetchIfVisible(vhost)
  return new Map(await mapConcurrently(vhosts, async (vhost) => [vhost, await findRules(vhost)] as const))
}

function withEffectivePolicy(queue: Queue, {policies, operatorPolicies, version}: PolicyRules): Queue {
  const policy = policies.find(({name}) => name === queue.policy)
  if (queue.policy && !policy) return queue
  if (operatorPolicies.length > 0 && !supports(version, 'policyMatching')) return queue
  const target = {queue: queue.name, type: queue.type}
  const rules = {policies: [], operatorPolicies, version}
  if (findUnknownPolicy(target, rules)) return queue
  const [effective, rival] = resolvePossiblePolicies(target, rules)
  // The broker chooses arbitrarily among policies of equal priority.
  if (rival) return queue
  const {operatorPolicy, definition} = combinePolicies(policy, effective?.operatorPolicy)
  return {...queue, operator_policy: operatorPolicy?.name ?? null, effective_policy_definition: definition}
}
