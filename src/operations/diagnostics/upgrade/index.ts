import {type Finding, runRules} from '../finding.js'
import {amqpAddressV1Rule, globalPrefetchOnMirrorsRule, globalPrefetchRule, smallFramesRule} from './clients.js'
import {ignoredMirroringPoliciesRule, mirroringPoliciesRule} from './mirroring.js'
import {
  delayedMessagesRule,
  earlyKhepriRule,
  erlangFirstStepRule,
  erlangLaterStepsRule,
  featureFlagsRule,
  khepriRule,
  majorityRule,
  noUpgradePathRule,
  ramNodesRule,
  thirdPartyPluginsRule,
} from './nodes.js'
import {inapplicablePoliciesRule, locatorPoliciesRule} from './policies.js'
import {
  celeryQueuesRule,
  deliveryLimitRule,
  mirroredQueuesRule,
  outdatedArgumentsRule,
  rejectedArgumentsRule,
  transientQueuesRule,
  unsynchronisedMirrorsRule,
} from './queues.js'
import {crossesVersion, type UpgradeContext, type UpgradeRule} from './rule.js'
import {messageSizeRule, removedSettingsRule, skippedChecksRule, xDeathRule} from './unknown.js'

/** The upgrade rules, most severe first. Add rules here for each new RabbitMQ version. */
export const upgradeRules: readonly UpgradeRule[] = [
  noUpgradePathRule,
  earlyKhepriRule,
  featureFlagsRule,
  erlangFirstStepRule,
  transientQueuesRule,
  celeryQueuesRule,
  mirroringPoliciesRule,
  mirroredQueuesRule,
  globalPrefetchOnMirrorsRule,
  unsynchronisedMirrorsRule,
  smallFramesRule,
  delayedMessagesRule,
  rejectedArgumentsRule,
  ignoredMirroringPoliciesRule,
  inapplicablePoliciesRule,
  deliveryLimitRule,
  globalPrefetchRule,
  outdatedArgumentsRule,
  locatorPoliciesRule,
  ramNodesRule,
  majorityRule,
  khepriRule,
  erlangLaterStepsRule,
  messageSizeRule,
  xDeathRule,
  amqpAddressV1Rule,
  removedSettingsRule,
  thirdPartyPluginsRule,
  skippedChecksRule,
]

/**
 * Finds what blocks an upgrade, and what it breaks or changes. Returns an empty array if the cluster already runs the
 * target version.
 */
export const runUpgradeRules = (upgrade: UpgradeContext): Finding[] =>
  upgrade.path?.length === 0
    ? []
    : runRules(
        upgradeRules.filter(({since}) => since === undefined || crossesVersion(upgrade, since)),
        upgrade,
      )
