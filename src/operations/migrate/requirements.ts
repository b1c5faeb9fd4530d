import {fetchTopology} from '../../client/api/bindings/topology.js'
import * as queues from '../../client/api/queues/index.js'
import type {HttpClient} from '../../client/http/client.js'
import {groupBy} from '../../lib/collections.js'
import {mapConcurrently} from '../../lib/parallel.js'
import {planDeliveries} from '../messages/lasting_exchange.js'
import {preflight, type Requirements} from '../preflight.js'
import {assertDistinctClusters, type OldCluster} from './clusters.js'
import type {ClusterSide} from './sides.js'

/** What every step needs from both clusters: it reads all definitions, and has to see who uses the queues. */
const common = {purpose: 'migrate', tag: 'administrator', needsStatistics: true} as const satisfies Requirements

export interface MigrationStep {
  /** The clusters to which the shovels publish after the step. Empty for a step that starts no shovel. */
  destinations: readonly ClusterSide[]
  createsQueues?: boolean
  /** Whether the shovels consume at a low priority. */
  isGradual?: boolean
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
 * Checks that shovels can connect to the old cluster with the credentials of this command.
 *
 * @param onlyVhost `undefined` for all virtual hosts
 * @throws ToolError (78) if the credentials are a token
 * @throws NothingChanged (77) if the user has no permissions in a virtual host that has queues
 */
export async function preflightOwnCredentials(old: OldCluster, onlyVhost: string | undefined): Promise<void> {
  await old.getCredentials()
  const allQueues = await queues.list(old.client, onlyVhost, ['vhost', 'name', 'messages'], {source: 'queue'})
  const queuesByVhost = groupBy(allQueues, ({vhost}) => vhost)
  const permissionsByVhost = await mapConcurrently(queuesByVhost, async ([vhost, group]) => {
    const names = group.map(({name}) => name)
    const deliveries = planDeliveries(await fetchTopology(old.client, vhost), names)
    return deliveries.map(({exchange}) => ({vhost, access: 'write', name: exchange}) as const)
  })
  const permissions = permissionsByVhost.flat()
  await preflight(old.client, {purpose: 'run shovels with --no-create-user', permissions}, old.name)
}
