import {groupValues} from '../../../lib/collections.ts'
import {selectPlural} from '../../../lib/text.ts'
import {type NamedPolicy, withoutMirroring} from '../../../model/policy.ts'
import {findChangeRisks} from '../../../model/risks/changes.ts'
import {isExempt} from '../../../model/risks/exemptions.ts'
import {describeCause, type Risk} from '../../../model/risks/risk.ts'
import type {ClusterView} from '../cluster_view.ts'
import type {Finding, RuleFinding} from '../finding.ts'
import {formatSubjects} from '../text.ts'
import {listMirroredQueues} from './queues.ts'
import {clusterFinding, type UpgradeContext, type UpgradeRule} from './rule.ts'

const removeCommand = 'remove_classic_queue_mirroring_from_policies'

const bootFailure = 'nodes running 4.0 or later will not start in a cluster'

/**
 * Reports policies with `ha-mode` on a cluster of several nodes. While one exists, a node that is upgraded to 4.0 cannot
 * rejoin the cluster. That holds even for an operator policy, or a policy that matches no queue.
 */
export const mirroringPoliciesRule: UpgradeRule = {
  name: 'mirroring-policies',
  since: '4.0',
  source: 'https://www.rabbitmq.com/docs/deprecated-features, seen from 3.13.7 to 4.2.5',
  find: (upgrade) => (isSingleNode(upgrade) ? [] : toMirroringFindings(upgrade, bootFailure)),
}

/** On a single node, `ha-mode` does not prevent the upgrade, but 4.0 ignores it and rejects definitions with it. */
export const ignoredMirroringPoliciesRule: UpgradeRule = {
  name: 'ignored-mirroring-policies',
  since: '4.0',
  source: 'release notes of 4.0.1, seen on 4.0.5',
  find: (upgrade) =>
    isSingleNode(upgrade)
      ? toMirroringFindings(upgrade, '4.0 ignores it, and rejects definitions that contain it')
      : [],
}

/** A snapshot without nodes, as from a definitions file, counts as a cluster. */
const isSingleNode = ({cluster}: UpgradeContext) => cluster.snapshot.nodes.length === 1

function toMirroringFindings({cluster, usedDeprecatedFeatures}: UpgradeContext, consequence: string): RuleFinding[] {
  const groups = [
    ...groupMirroringPolicies('policy', cluster.snapshot.policies),
    ...groupMirroringPolicies('operator policy', cluster.snapshot.operatorPolicies),
  ]
  if (groups.length === 0) {
    if (!usedDeprecatedFeatures?.includes('classic_queue_mirroring')) return []
    const message = `a policy that this user cannot see has ha-mode, so ${consequence}: check again with the administrator tag`
    return clusterFinding(message)
  }
  const advice = buildRemovalAdvice(cluster)
  return groups.map((objects) => ({
    ...advice,
    objects,
    message: `${selectPlural(objects, 'has', 'have')} ha-mode, so ${consequence}: ${advice.message}`,
  }))
}

function groupMirroringPolicies(kind: 'policy' | 'operator policy', policies: readonly NamedPolicy[]) {
  const withHaMode = policies.filter(({definition}) => 'ha-mode' in definition)
  return groupValues(withHaMode, ({vhost}) => vhost).map((group) => group.map(({vhost, name}) => ({kind, vhost, name})))
}

/** `removeCommand` acts in all virtual hosts at once, and can change the policy that applies to a queue. */
function buildRemovalAdvice(cluster: ClusterView): Pick<Finding, 'message' | 'command'> {
  const loss = findLossWithoutMirroring(cluster)
  if (loss) {
    const {vhost, name} = loss
    const queue = formatSubjects([{kind: 'queue', vhost, name}])
    return {
      message: `without the ha-* keys, ${queue} may lose messages (${describeCause(loss)}), so adjust the policies before you run ${removeCommand}`,
      command: ['list_policies', '-p', vhost],
    }
  }
  const hasMirrors = listMirroredQueues(cluster).length > 0
  return {
    message: hasMirrors
      ? 'convert the mirrored queues first, then remove the ha-* keys, which stops all mirroring immediately'
      : 'remove the ha-* keys',
    // The queues of the other virtual hosts are in other snapshots.
    command: cluster.snapshot.isSplit ? ['diagnostics', 'list_policies_with_classic_queue_mirroring'] : [removeCommand],
  }
}

/**
 * Removing the `ha-*` keys can put a queue under another policy. A policy with no other keys is deleted, and one with
 * others starts to apply to quorum queues and streams, which ignored it because of `ha-mode`.
 */
function findLossWithoutMirroring(cluster: ClusterView): Risk | undefined {
  const risks = [...new Set(cluster.snapshot.queues.map(({vhost}) => vhost))].flatMap((vhost) => {
    const before = cluster.state(vhost)
    const {policies, operatorPolicies, version} = before.facts.rules
    const rules = {policies: stripMirroring(policies), operatorPolicies: stripMirroring(operatorPolicies), version}
    const after = before.withChanges({rules})
    return before.queues.flatMap(({name}) => findChangeRisks(before, after, name))
  })
  // The user runs the command later, so the present counts mean nothing.
  return risks.find((risk) => !isExempt('migrate', risk))
}

const stripMirroring = (policies: readonly NamedPolicy[]): NamedPolicy[] =>
  policies.flatMap((policy) => {
    const definition = withoutMirroring(policy.definition)
    return definition ? [{...policy, definition}] : []
  })
