import {effectivePolicy} from '../../../client/api/effective_policy.js'
import {type NamedPolicy, withoutMirroring} from '../../../client/api/policies.js'
import {limits} from '../../../client/api/retention.js'
import {agree, groupsOf, listed} from '../../../lib/text.js'
import {Cluster} from '../cluster.js'
import type {Finding} from '../finding.js'
import {subjectText} from '../text.js'
import type {Upgrade, UpgradeRule} from './facts.js'
import {listMirrored} from './queues.js'

const removeCommand = 'remove_classic_queue_mirroring_from_policies'

const bootFailure = 'a node of 4.0 or later does not start in this cluster'

/** The old nodes object to the new one, also for an operator policy and for a policy that matches no queue. */
export const mirroringPolicies: UpgradeRule = {
  name: 'mirroring-policies',
  level: 'stops',
  since: '4.0',
  source: 'https://www.rabbitmq.com/docs/deprecated-features, seen from 3.13.7 to 4.2.5',
  find: (upgrade) => (isSingleNode(upgrade) ? [] : describeMirroring(upgrade, bootFailure)),
}

/** A single node starts, because no old node is left to object. */
export const ignoredMirroringPolicies: UpgradeRule = {
  name: 'ignored-mirroring-policies',
  level: 'changes',
  since: '4.0',
  source: 'release notes of 4.0.1, seen on 4.0.5',
  find: (upgrade) =>
    isSingleNode(upgrade) ? describeMirroring(upgrade, '4.0 ignores it, and imports no definitions that have it') : [],
}

/** A definitions file, or a user who may not see the nodes, has none: that counts as a cluster. */
const isSingleNode = ({cluster}: Upgrade) => cluster.now.nodes.length === 1

function describeMirroring({cluster, deprecated}: Upgrade, consequence: string): ReturnType<UpgradeRule['find']> {
  const groups = [
    ...groupMirroring('policy', cluster.now.policies),
    ...groupMirroring('operator policy', cluster.now.operatorPolicies),
  ]
  if (groups.length === 0) {
    if (!deprecated?.includes('classic_queue_mirroring')) return []
    const message = `a policy that this user may not see has ha-mode, so ${consequence}: check again with the administrator tag`
    return [{objects: [], message}]
  }
  const advice = adviseRemoval(cluster)
  return groups.map((objects) => ({
    ...advice,
    objects,
    message: `${agree(objects, 'has', 'have')} ha-mode, so ${consequence}: ${advice.message}`,
  }))
}

function groupMirroring(kind: 'policy' | 'operator policy', policies: readonly NamedPolicy[]) {
  const mirroring = policies.filter(({definition}) => 'ha-mode' in definition)
  return groupsOf(mirroring, ({vhost}) => vhost).map((group) => group.map(({vhost, name}) => ({kind, vhost, name})))
}

/** The command changes all virtual hosts, so one queue that would lose messages is a reason not to suggest it. */
function adviseRemoval(cluster: Cluster): Pick<Finding, 'message' | 'command'> {
  const limited = findNewLimit(cluster)
  if (limited) {
    const {vhost, name, settings} = limited
    const queue = subjectText([{kind: 'queue', vhost, name}])
    return {
      message: `without the ha-* keys, ${queue} would get a new ${listed(settings)} and may lose messages, so adjust the policies before you run ${removeCommand}`,
      command: ['list_policies', '-p', vhost],
    }
  }
  const hasMirrors = listMirrored(cluster).length > 0
  return {
    message: hasMirrors
      ? 'convert the mirrored queues first, then remove the ha-* keys, which ends all mirroring at once'
      : 'remove the ha-* keys',
    command: [removeCommand],
  }
}

/**
 * Finds a queue that gets a new limit when mirroring is removed. A policy that only mirrors is deleted, so the next one
 * applies. Any other policy begins to apply to quorum queues and streams, which ignored it because of `ha-mode`.
 */
function findNewLimit(cluster: Cluster): {vhost: string; name: string; settings: string[]} | undefined {
  const after = new Cluster({
    ...cluster.now,
    policies: stripMirroring(cluster.now.policies),
    operatorPolicies: stripMirroring(cluster.now.operatorPolicies),
  })
  for (const {vhost, name, type} of cluster.now.queues) {
    const target = {queue: name, type}
    const current = effectivePolicy(target, cluster.policyRules(vhost)).definition
    const next = effectivePolicy(target, after.policyRules(vhost)).definition
    const settings = limits.filter((setting) => setting in next && next[setting] !== current[setting])
    if (settings.length > 0) return {vhost, name, settings}
  }
  return undefined
}

const stripMirroring = (policies: readonly NamedPolicy[]): NamedPolicy[] =>
  policies.flatMap((policy) => {
    const definition = withoutMirroring(policy.definition)
    return definition ? [{...policy, definition}] : []
  })
