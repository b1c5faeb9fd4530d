import {type Finding, runRules} from '../finding.js'
import * as clients from './clients.js'
import * as mirroring from './mirroring.js'
import * as nodes from './nodes.js'
import * as permissions from './permissions.js'
import * as policies from './policies.js'
import * as queueTypes from './queue_types.js'
import * as queues from './queues.js'
import {readinessRules, singleMemberRule, unfinishedUpgradeRule} from './readiness.js'
import {crossesVersion, type UpgradeContext, type UpgradeRule} from './rule.js'
import * as settings from './settings.js'
import * as unknown from './unknown.js'

/** The upgrade rules, most severe first. Add rules here for each new RabbitMQ version. */
export const upgradeRules: readonly UpgradeRule[] = [
  ...readinessRules,
  nodes.noUpgradePathRule,
  nodes.earlyKhepriRule,
  nodes.featureFlagsRule,
  nodes.erlangFirstStepRule,
  settings.rejectedSettingsRule,
  nodes.ramNodesRule,
  queues.transientQueuesRule,
  queues.celeryQueuesRule,
  mirroring.mirroringPoliciesRule,
  queues.mirroredQueuesRule,
  clients.globalPrefetchOnMirrorsRule,
  queues.unsynchronisedMirrorsRule,
  queueTypes.undefinedQueueTypeRule,
  permissions.passiveDeclaresRule,
  clients.smallFramesRule,
  nodes.delayedMessagesRule,
  queues.rejectedArgumentsRule,
  unfinishedUpgradeRule,
  singleMemberRule,
  mirroring.ignoredMirroringPoliciesRule,
  policies.inapplicablePoliciesRule,
  queueTypes.undefinedDefaultTypeRule,
  queues.deliveryLimitRule,
  queues.consumerTimeoutRule,
  clients.globalPrefetchRule,
  queues.outdatedArgumentsRule,
  policies.locatorPoliciesRule,
  nodes.majorityRule,
  settings.partitionHandlingRule,
  nodes.khepriRule,
  nodes.erlangLaterStepsRule,
  settings.messageSizeRule,
  unknown.xDeathRule,
  clients.amqpAddressV1Rule,
  clients.amqpDurabilityRule,
  permissions.possiblePassiveDeclaresRule,
  settings.unknownSettingsRule,
  nodes.thirdPartyPluginsRule,
  unknown.skippedChecksRule,
]

/**
 * Finds what blocks an upgrade, and what it breaks or changes. If the cluster already runs the target version,
 * only the state of its nodes is checked.
 */
export function runUpgradeRules(upgrade: UpgradeContext): Finding[] {
  if (upgrade.path?.length === 0)
    return runRules([...readinessRules, unfinishedUpgradeRule, unknown.skippedChecksRule], upgrade)
  const rules = upgradeRules.filter(({since}) => since === undefined || crossesVersion(upgrade, since))
  return runRules(rules, upgrade)
}
