import type {JsonObject} from '../../lib/json.js'
import type {HttpClient} from '../http/client.js'
import {type PolicyRules, resolveEffectivePolicy} from './effective_policy.js'
import * as overview from './overview.js'
import {listInVhost} from './policies.js'
import type {Queue} from './queue.js'

/**
 * Returns a queue's `effective_policy_definition`. A queue without statistics lacks that field up to 4.1, so it is then
 * computed from `GET /api/policies/{vhost}` and `GET /api/operator-policies/{vhost}`.
 */
export async function getEffectiveDefinition(
  client: HttpClient,
  queue: Pick<Queue, 'vhost' | 'name' | 'type' | 'effective_policy_definition'>,
): Promise<JsonObject> {
  if (queue.effective_policy_definition) return queue.effective_policy_definition
  const rules = await fetchPolicyRules(client, queue.vhost)
  return resolveEffectivePolicy({queue: queue.name, type: queue.type}, rules).definition
}

/** Fetches the policies of a virtual host: `GET /api/policies/{vhost}` and `GET /api/operator-policies/{vhost}`. */
export async function fetchPolicyRules(client: HttpClient, vhost: string): Promise<PolicyRules> {
  const [{rabbitmq_version: version}, policies, operatorPolicies] = await Promise.all([
    overview.get(client),
    listInVhost(client, 'policies', vhost),
    listInVhost(client, 'operator-policies', vhost),
  ])
  return {policies, operatorPolicies, version}
}
