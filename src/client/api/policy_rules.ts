import type {HttpClient} from '../http/client.js'
import type {PolicyRules} from './effective_policy.js'
import * as overview from './overview.js'
import {listInVhost} from './policies.js'

/** Fetches the policies of a virtual host: `GET /api/policies/{vhost}` and `GET /api/operator-policies/{vhost}`. */
export async function fetchPolicyRules(client: HttpClient, vhost: string): Promise<PolicyRules> {
  const [{rabbitmq_version: version}, policies, operatorPolicies] = await Promise.all([
    overview.get(client),
    listInVhost(client, 'policies', vhost),
    listInVhost(client, 'operator-policies', vhost),
  ])
  return {policies, operatorPolicies, version}
}
