import {ignoreError} from '../../../lib/errors.ts'
import {listMatching} from '../../../model/effective_policy.ts'
import type {NamedPolicy} from '../../../model/policy.ts'
import {ignoreNotFound, QueueNotFound, VhostNotFound} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import * as overview from '../overview.ts'
import * as queues from '../queues/index.ts'
import {assertSupported} from '../versions.ts'
import * as policies from './index.ts'

/**
 * Lists the policies that match a queue's name and can apply to its type, the one in effect first:
 * `GET /api/queues/{vhost}/{name}` and `GET /api/policies/{vhost}`.
 *
 * @throws QueueNotFound (64)
 * @throws ToolError (65) if a pattern cannot be evaluated, (69) before 3.10, which had other matching rules
 */
export async function listForQueue(client: HttpClient, vhost: string, name: string): Promise<NamedPolicy[]> {
  const {rabbitmq_version: version} = await overview.get(client)
  await assertSupported(client, ['policyMatching'])
  const [queue] = await queues.list(client, vhost, ['name', 'type', 'policy'], {name})
  if (!queue) throw new QueueNotFound(name)
  const {type, policy} = queue
  const vhostPolicies = await policies.listInVhost(client, 'policies', vhost)
  return sortEffectiveFirst(listMatching(vhostPolicies, {queue: name, type}, version), policy)
}

/**
 * Lists the policies that match an exchange, the effective one first: `GET /api/policies/{vhost}` and
 * `GET /api/exchanges/{vhost}/{name}`. The exchange need not exist. Returns an empty array for an unknown virtual host.
 */
export async function listForExchange(client: HttpClient, vhost: string, name: string): Promise<NamedPolicy[]> {
  const vhostPolicies = await policies.listInVhost(client, 'policies', vhost).catch(ignoreError(VhostNotFound))
  if (!vhostPolicies) return []
  const matching = listMatching(vhostPolicies, {exchange: name}, '')
  const exchange = await ignoreNotFound(
    client.get<{policy?: string}>(path`/exchanges/${vhost}/${name || 'amq.default'}`),
  )
  return sortEffectiveFirst(matching, exchange?.policy)
}

const sortEffectiveFirst = (matching: NamedPolicy[], effectiveName: string | null | undefined) =>
  matching.toSorted(
    (a, b) =>
      Number(b.priority) - Number(a.priority) || Number(b.name === effectiveName) - Number(a.name === effectiveName),
  )
