import {selectPlural} from '../../../lib/text.ts'
import {findingsByVhost} from '../finding.ts'
import {alarmRule, maintenanceRule, mixedVersionsRule, nodeDownRule, partitionRule} from '../health/nodes.ts'
import type {UpgradeRule} from './rule.ts'

const source = 'https://www.rabbitmq.com/docs/rolling-upgrade'

/** The `doctor` rules that detect when it is unsafe to stop a node, whatever the target version is. */
export const readinessRules: readonly UpgradeRule[] = [nodeDownRule, maintenanceRule, partitionRule, alarmRule].map(
  ({name, find}) => ({name, source, find: ({cluster}) => find(cluster)}),
)

/** Mixed versions do not block an upgrade, since the remedy is to upgrade the other nodes. */
export const unfinishedUpgradeRule: UpgradeRule = {
  name: mixedVersionsRule.name,
  source,
  find: ({cluster}) => mixedVersionsRule.find(cluster),
}

/** Reports quorum queues with fewer than three members, which lose their majority while one member restarts. */
export const tooFewMembersRule: UpgradeRule = {
  name: 'too-few-members',
  source,
  find({cluster}) {
    if (cluster.snapshot.nodes.length < 2) return []
    const queues = cluster.queues.filter(({type, members}) => type === 'quorum' && members && members.length < 3)
    const advice = cluster.snapshot.nodes.length < 3 ? 'add a third node, then add members' : 'add members'
    return findingsByVhost('queue', queues, (group) => ({
      message: `${selectPlural(group, 'has', 'have')} fewer than three members, and will be unavailable while one of them restarts: ${advice}`,
      command: ['help', 'queues', 'grow'],
    }))
  },
}
