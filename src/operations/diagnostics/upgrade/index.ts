import {type Finding, findAll} from '../finding.js'
import {globalPrefetch, globalPrefetchOnMirrors, oldAddresses, smallFrames} from './clients.js'
import {passes, type Upgrade, type UpgradeRule} from './facts.js'
import {ignoredMirroringPolicies, mirroringPolicies} from './mirroring.js'
import {
  delayedMessages,
  earlyKhepri,
  erlangLater,
  erlangNow,
  featureFlags,
  khepri,
  majority,
  noWay,
  otherPlugins,
  ramNodes,
} from './nodes.js'
import {endingPolicies, locatorPolicies} from './policies.js'
import {
  celeryQueues,
  deliveryLimit,
  mirroredQueues,
  outdatedArguments,
  refusedArguments,
  transientQueues,
  unsynchronisedMirrors,
} from './queues.js'
import {countedDeaths, gaps, messageSize, settings} from './unknown.js'

/** What an upgrade can do to a cluster, the worst first. A new release of RabbitMQ is a new rule. */
export const upgradeRules: readonly UpgradeRule[] = [
  noWay,
  earlyKhepri,
  featureFlags,
  erlangNow,
  transientQueues,
  celeryQueues,
  mirroringPolicies,
  mirroredQueues,
  globalPrefetchOnMirrors,
  unsynchronisedMirrors,
  smallFrames,
  delayedMessages,
  refusedArguments,
  ignoredMirroringPolicies,
  endingPolicies,
  deliveryLimit,
  globalPrefetch,
  outdatedArguments,
  locatorPolicies,
  ramNodes,
  majority,
  khepri,
  erlangLater,
  messageSize,
  countedDeaths,
  oldAddresses,
  settings,
  otherPlugins,
  gaps,
]

/** Finds out what an upgrade stops, breaks or changes. Nothing if the cluster has the release already. */
export const examineUpgrade = (upgrade: Upgrade): Finding[] =>
  upgrade.path?.length === 0
    ? []
    : findAll(
        upgradeRules.filter(({since}) => since === undefined || passes(upgrade, since)),
        upgrade,
      )
