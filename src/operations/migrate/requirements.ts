import {fetchTopology} from '../../client/api/bindings/topology.ts'
import * as queues from '../../client/api/queues/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {groupBy} from '../../lib/collections.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import {planDeliveries} from '../messages/lasting_exchange.ts'
import {preflight, type Requirements} from '../preflight.ts'
import {assertDistinctClusters, type OldCluster} from './clusters.ts'
import {isLinkable} from './queue_pairs.ts'
import type {ClusterSide} from './sides.ts'

/** The administrator tag is needed to read all definitions, and statistics to see which clients use the queues. */
const common = {purpose: 'migrate', tag: 'administrator', needsStatistics: true} as const satisfies Requirements

export interface MigrationStep {
  /** The clusters at which the subcommand points shovels, if any. `migrate plan` uses those of `migrate start`. */
  destinations: readonly ClusterSide[]
  createsQueues?: boolean
  isGradual?: boolean
  /** Whether `--rollback` was given, which a network partition does not prevent. */
  isRollback?: boolean
}

/**
 * Checks both clusters before a step of a migration, and changes nothing.
 *
 * @throws NothingChanged (69, 77) as `preflight` does
 * @throws ToolError (64) if both are the same cluster
 */
export async function preflightMigration(old: OldCluster, newClient: HttpClient, step: MigrationStep): Promise<void> {
  const {destinations, isGradual, createsQueues = false} = step
  const startsShovels = destinations.length > 0
  const stepRequirements = (cluster: ClusterSide): Requirements => ({
    ...common,
    needsOneVersion: startsShovels,
    publishes: destinations.includes(cluster),
  })
  await preflight(old.client, stepRequirements('old'), old.name)
  const newRequirements: Requirements = {
    ...stepRequirements('new'),
    needsMajority: createsQueues,
    features: isGradual ? ['currentCounts', 'shovelConsumerArguments'] : ['currentCounts'],
    plugins: startsShovels ? ['rabbitmq_shovel_management'] : [],
  }
  await preflight(newClient, newRequirements, 'the new cluster')
  await assertDistinctClusters(old, newClient)
}

/**
 * Checks that this command's credentials let shovels publish and consume on the old cluster (--no-create-user).
 *
 * @throws ToolError (78) if the credentials are a token
 * @throws NothingChanged (77) if the user may not read a queue, or write to its lasting exchange
 */
export async function preflightOwnCredentials(old: OldCluster, onlyVhost: string | undefined): Promise<void> {
  await old.getCredentials()
  const fields = ['vhost', 'name', 'type', 'auto_delete', 'exclusive', 'messages']
  const allQueues = await queues.list(old.client, onlyVhost, fields, {source: 'queue'})
  const queuesByVhost = groupBy(allQueues.filter(isLinkable), ({vhost}) => vhost)
  const permissionsByVhost = await mapConcurrently(queuesByVhost, async ([vhost, group]) => {
    const names = group.map(({name}) => name)
    const deliveries = planDeliveries(await fetchTopology(old.client, vhost), names)
    return deliveries.flatMap(({queue, exchange}) => [
      {vhost, access: 'write', name: exchange} as const,
      {vhost, access: 'read', name: queue} as const,
    ])
  })
  const permissions = permissionsByVhost.flat()
  await preflight(
    old.client,
    {purpose: 'run shovels with --no-create-user', permissions, ifNoEntry: 'refuse'},
    old.name,
  )
}
