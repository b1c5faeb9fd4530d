import {areAllInService} from '../../client/api/nodes/index.js'
import * as policies from '../../client/api/policies/index.js'
import {listUnavailable} from '../../client/api/queues/unavailable.js'
import {clusterSupports} from '../../client/api/versions.js'
import {VhostNotFound} from '../../client/broker_errors.js'
import type {HttpClient} from '../../client/http/client.js'
import {ignoreError, ToolError} from '../../lib/errors.js'
import {hasNoReplica, noReplicaAdvice} from '../../model/queue_counts.js'
import {isRmqctlObject, migrationPrefix} from '../temporary.js'

/**
 * The amount by which `disableDefaultDeliveryLimit` raises the priority of its modified copy of an operator policy, so
 * that the copy takes precedence over the original.
 */
const priorityOffset = 1_000_000

/**
 * Sets operator policies that make quorum queues keep a message however often a shovel requeues it, for example because
 * the destination is full. From 4.0 on, the default delivery limit is 20; before 4.0 this does nothing. Explicitly
 * configured limits are preserved. Call it again whenever operator policies may have changed.
 *
 * @throws ToolError (69) if a quorum queue has no running replica, in a virtual host that does not have these policies
 *   yet
 * @see https://www.rabbitmq.com/docs/quorum-queues#poison-message-handling
 */
export async function disableDefaultDeliveryLimit(client: HttpClient, vhosts: Iterable<string>): Promise<void> {
  if (!(await clusterSupports(client, 'defaultDeliveryLimit'))) return
  for (const vhost of vhosts) {
    const operatorPolicies = await policies.listInVhost(client, 'operator-policies', vhost)
    if (!operatorPolicies.some(({name}) => name === migrationPrefix)) await assertReplicasRun(client, vhost)
    // Only one operator policy applies to a queue, so each of them needs a copy.
    const applicablePolicies = operatorPolicies.filter(
      (policy) => !isRmqctlObject(policy.name) && ['all', 'queues', 'quorum_queues'].includes(policy['apply-to']),
    )
    const lowestPriority = Math.min(0, ...applicablePolicies.map(({priority}) => Number(priority))) - 1
    const catchAll = {name: '', pattern: '', priority: lowestPriority, definition: {}}
    for (const {name, pattern, priority, definition} of [catchAll, ...applicablePolicies])
      await policies.set(client, 'operator-policies', vhost, `${migrationPrefix}${name}`, {
        pattern,
        'apply-to': 'quorum_queues',
        priority: Number(priority) + priorityOffset,
        definition: {'delivery-limit': -1, ...definition},
      })
    const isStaleCopy = ({name}: {name: string}) =>
      name !== migrationPrefix && !applicablePolicies.some((policy) => name === `${migrationPrefix}${policy.name}`)
    await restoreDefaultDeliveryLimit(client, vhost, isStaleCopy)
  }
}

/**
 * Checks that every quorum queue has a running replica. Otherwise the broker does not respond to a new policy (seen on
 * 4.2.5).
 */
async function assertReplicasRun(client: HttpClient, vhost: string): Promise<void> {
  const queue = (await listUnavailable(client, vhost)).find(hasNoReplica)
  if (!queue) return
  // A queue on a stopped node may have messages, so its deletion must not be suggested.
  const advice = (await areAllInService(client)) ? noReplicaAdvice : 'Try again when all nodes are running'
  throw new ToolError(
    `queue '${queue.name}' in vhost '${vhost}' of ${client.url} has no running replica. ${advice}.`,
    'unavailable',
  )
}

/**
 * Deletes the operator policies that `disableDefaultDeliveryLimit` created and that `isSelected` accepts.
 *
 * @param onlyVhost `undefined` for all virtual hosts
 */
export async function restoreDefaultDeliveryLimit(
  client: HttpClient,
  onlyVhost: string | undefined,
  isSelected: (policy: {vhost: string; name: string}) => boolean,
): Promise<void> {
  const listed = await (onlyVhost === undefined
    ? policies.list(client, 'operator-policies')
    : policies.listInVhost(client, 'operator-policies', onlyVhost).catch(ignoreError(VhostNotFound)))
  for (const {vhost, name} of listed?.filter(isSelected) ?? [])
    if (name.startsWith(migrationPrefix)) await policies.clear(client, 'operator-policies', vhost, name)
}
