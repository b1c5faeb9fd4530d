import {HttpError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import {VhostNotFound} from './broker_errors.js'
import {listMatching} from './effective_policy.js'
import * as overview from './overview.js'
import * as policies from './policies.js'
import * as queues from './queues.js'
import * as releases from './versions.js'

type NamedPolicy = policies.NamedPolicy

/**
 * Lists the policies that can apply to a queue, by pattern, type and settings; the one in force comes first.
 * @throws QueueNotFound; ToolError (65) for a pattern that cannot be used, (69) for releases before 3.10, which had
 * other rules
 */
export async function listForQueue(client: HttpClient, vhost: string, name: string): Promise<NamedPolicy[]> {
  const {rabbitmq_version: release} = await overview.get(client)
  if (!releases.isAtLeast(release, '3.10'))
    throw await releases.missingFeature(client, 'the present rules for matching policies', '3.10')
  const {type, policy} = await queues.get(client, vhost, name, ['type', 'policy'])
  const all = await policies.listInVhost(client, 'policies', vhost)
  return withInForceFirst(listMatching(all, {queue: name, type}, release), policy)
}

/** Like `listForQueue`, but the exchange need not exist. */
export async function listForExchange(client: HttpClient, vhost: string, name: string): Promise<NamedPolicy[]> {
  try {
    const all = await policies.listInVhost(client, 'policies', vhost)
    return withInForceFirst(listMatching(all, {exchange: name}, ''), await findPolicyInForce(client, vhost, name))
  } catch (error) {
    if (error instanceof VhostNotFound) return []
    throw error
  }
}

async function findPolicyInForce(client: HttpClient, vhost: string, exchange: string): Promise<string | undefined> {
  try {
    return (await client.get<{policy?: string}>(path`/exchanges/${vhost}/${exchange || 'amq.default'}`)).policy
  } catch (error) {
    if (HttpError.is(error, 404)) return undefined
    throw error
  }
}

/** If several policies have the same priority, the API shows only which of them is in force. */
const withInForceFirst = (matching: NamedPolicy[], inForce: string | null | undefined) =>
  matching.toSorted(
    (one, other) =>
      Number(other.priority) - Number(one.priority) || Number(other.name === inForce) - Number(one.name === inForce),
  )
