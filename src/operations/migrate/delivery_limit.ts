import {areAllInService} from '../../client/api/nodes/index.ts'
import * as policies from '../../client/api/policies/index.ts'
import {listUnavailable} from '../../client/api/queues/unavailable.ts'
import {clusterSupports} from '../../client/api/versions.ts'
import {VhostNotFound} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {ignoreError, ToolError} from '../../lib/errors.ts'
import {hasNoReplica, noReplicaAdvice} from '../../model/queue_counts.ts'
import {isRmqctlObject, migrationPrefix} from '../temporary.ts'

/** Makes the copy of an operator policy take precedence over the original. */
const priorityOffset = 1_000_000

/**
 * Sets operator policies that disable the default delivery limit (20, from 4.0 on), so that a shovel's requeues drop no
 * message. Configured limits are preserved. Call it again whenever operator policies may have changed.
 *
 * @throws ToolError (69) if a quorum queue has no running replica, in a virtual host without these policies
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

/** The broker does not respond to a new policy while a quorum queue has no running replica (seen on 4.2.5). */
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

/** Deletes the selected policies of `disableDefaultDeliveryLimit`, in one virtual host or in all. */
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
