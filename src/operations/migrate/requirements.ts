import {fetchTopology} from '../../client/api/bindings/topology.js'
import {findOwn} from '../../client/api/permissions/index.js'
import * as queues from '../../client/api/queues/index.js'
import * as session from '../../client/api/session/index.js'
import type {HttpClient} from '../../client/http/client.js'
import {groupBy} from '../../lib/collections.js'
import {NothingChanged} from '../../lib/errors.js'
import {mapConcurrently} from '../../lib/parallel.js'
import {permission, vhost as vhostKind} from '../definitions/kinds/index.js'
import {type Change, vhostNameOf} from '../definitions/plan/plan.js'
import {planDeliveries} from '../messages/lasting_exchange.js'
import {preflight, type Requirements} from '../preflight.js'
import {assertDistinctClusters, type OldCluster} from './clusters.js'
import {isLinkable} from './queue_pairs.js'
import type {ClusterSide} from './sides.js'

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
  await preflight(old.client, {purpose: 'run shovels with --no-create-user', permissions}, old.name)
}

/**
 * Selects the virtual hosts in which the API hides the states of shovels, because the user has no permissions
 * there. Empty if the user's permissions cannot be read.
 */
export async function listHiddenVhosts(client: HttpClient, vhosts: readonly string[]): Promise<string[]> {
  const names = [...new Set(vhosts)]
  const grants = names.length > 0 ? await findOwn(client, names) : undefined
  return grants ? names.filter((name) => !grants.some(({vhost}) => vhost === name)) : []
}

/**
 * Checks that, after the planned `changes`, the user can see the shovels in `vhosts` on the new cluster (`client`).
 *
 * @throws NothingChanged (77)
 */
export async function assertShovelsVisible(
  client: HttpClient,
  vhosts: readonly string[],
  changes: readonly Change[] = [],
): Promise<void> {
  const {name: username} = await session.whoami(client)
  const grantsAccess = ({kind, item, effects}: Change) =>
    effects.grantee !== undefined || (kind === permission && item.user === username)
  const granted = new Set(changes.filter(grantsAccess).map(vhostNameOf))
  const hidden = (await listHiddenVhosts(client, vhosts)).find((name) => !granted.has(name))
  if (hidden === undefined) return
  const advice = changes.some(
    ({kind, action, item}) => kind === vhostKind && action === 'create' && item.name === hidden,
  )
    ? 'To keep the permissions that the user gets by creating the virtual host, set RMQCTL_KEEP_CREATOR_PERMISSIONS=true.'
    : `To grant them, run: rmqctl ${session.formatGrantCommand(client, hidden, username)}`
  throw new NothingChanged(
    `user '${username}' needs permissions in vhost '${hidden}' of the new cluster to see whether its shovels run. ${advice}`,
    'noPermission',
  )
}
