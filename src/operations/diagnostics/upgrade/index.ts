import * as versions from '../../../client/api/versions.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {isAtLeast} from '../../../model/capabilities.ts'
import {type DiagnosticRule, type Finding, mergeFindings, runRules} from '../finding.ts'
import * as bindings from './bindings.ts'
import * as clients from './clients.ts'
import {checkPreUpgradeState, type PreUpgradeState} from './cluster_state.ts'
import * as mirroring from './mirroring.ts'
import * as nodes from './nodes.ts'
import {longPatternsRule} from './patterns.ts'
import * as permissions from './permissions.ts'
import * as policies from './policies.ts'
import * as queues from './queues.ts'
import {readinessRules, tooFewMembersRule, unfinishedUpgradeRule} from './readiness.ts'
import {crossesVersion, type UpgradeContext, type UpgradeRule} from './rule.ts'
import * as settings from './settings.ts'
import * as unknown from './unknown.ts'
import {findUpgradePath} from './versions.ts'

const inCategory = (category: Finding['category'], rules: UpgradeRule[]) => rules.map((rule) => ({...rule, category}))

/**
 * The upgrade rules, most severe first. Add rules here for each new RabbitMQ version. A rule that infers what an
 * application does, as from its library or its permissions, belongs in `unknown`, and its message starts with "whether".
 */
export const upgradeRules = [
  ...inCategory('blocker', [
    ...readinessRules,
    nodes.noUpgradePathRule,
    nodes.experimentalKhepriRule,
    nodes.featureFlagsRule,
    nodes.erlangFirstStepRule,
    settings.rejectedSettingsRule,
    nodes.ramNodesRule,
    queues.transientQueuesRule,
    queues.celeryQueuesRule,
    queues.stompSubscriptionsRule,
    mirroring.mirroringPoliciesRule,
  ]),
  ...inCategory('breaking', [
    queues.mirroredQueuesRule,
    clients.globalPrefetchOnMirrorsRule,
    queues.unsynchronisedMirrorsRule,
    queues.undefinedQueueTypeRule,
    clients.frameMaxRule,
    settings.channelMaxRule,
    nodes.delayedMessagesRule,
    queues.rejectedArgumentsRule,
    bindings.topicWildcardsRule,
    bindings.hashWeightsRule,
  ]),
  ...inCategory('change', [
    unfinishedUpgradeRule,
    tooFewMembersRule,
    mirroring.ignoredMirroringPoliciesRule,
    policies.inapplicablePoliciesRule,
    queues.undefinedDefaultTypeRule,
    queues.deliveryLimitRule,
    queues.consumerTimeoutRule,
    clients.globalPrefetchRule,
    queues.outdatedArgumentsRule,
    policies.locatorPoliciesRule,
    permissions.orphanedTopicPermissionsRule,
    longPatternsRule,
    nodes.twoNodeClusterRule,
    settings.partitionHandlingRule,
    nodes.optionalFeatureFlagsRule,
    nodes.khepriRule,
    nodes.erlangLaterStepsRule,
  ]),
  ...inCategory('unknown', [
    settings.messageSizeRule,
    settings.possibleChannelMaxRule,
    settings.oidcDiscoveryRule,
    unknown.xDeathRule,
    clients.amqpAddressV1Rule,
    clients.amqpDurabilityRule,
    clients.possibleGlobalPrefetchRule,
    permissions.possiblePassiveDeclaresRule,
    settings.uncheckedSettingsRule,
    nodes.thirdPartyPluginsRule,
    unknown.skippedChecksRule,
  ]),
]

function runApplicable(selected: readonly UpgradeRule[], upgrade: UpgradeContext): Finding[] {
  const isApplicable = ({name, since}: UpgradeRule) =>
    selected.some((rule) => rule.name === name) && (since === undefined || crossesVersion(upgrade, since))
  return runRules(upgradeRules.filter(isApplicable), upgrade)
}

/** Finds what blocks an upgrade, and what it breaks or changes. On the target version, only nodes are checked. */
export function runUpgradeRules(upgrade: UpgradeContext): Finding[] {
  const nodeRules = [...readinessRules, unfinishedUpgradeRule, unknown.skippedChecksRule]
  return runApplicable(upgrade.path?.length === 0 ? nodeRules : upgradeRules, upgrade)
}

/** The rules about client applications, which also apply to a migration to a cluster of a later version. */
const applicationRules: readonly UpgradeRule[] = [
  clients.frameMaxRule,
  bindings.topicWildcardsRule,
  bindings.hashWeightsRule,
  clients.globalPrefetchRule,
  unknown.xDeathRule,
  clients.amqpAddressV1Rule,
  clients.amqpDurabilityRule,
  clients.possibleGlobalPrefetchRule,
  permissions.possiblePassiveDeclaresRule,
]

/** Finds what breaks or changes for the applications of a cluster when they move to one of the later version `to`. */
export async function findApplicationChanges(
  oldClient: HttpClient,
  to: string,
  onlyVhost?: string,
): Promise<Finding[]> {
  const [from = ''] = await versions.list(oldClient)
  if (isAtLeast(from, to)) return []
  // What the old cluster permits says nothing about the new one.
  const check = (state: PreUpgradeState) =>
    runApplicable(applicationRules, {...state, permittedFeatures: undefined, to, path: [to]})
  return mergeFindings(await checkPreUpgradeState(oldClient, to, check, onlyVhost), upgradeRules)
}

/** Runs the upgrade rules, and then `extraRules`, on a running cluster. */
export async function checkUpgrade(
  client: HttpClient,
  to: string,
  extraRules: readonly DiagnosticRule<UpgradeContext>[] = [],
): Promise<Finding[]> {
  const check = (state: PreUpgradeState) => {
    const upgrade = {...state, to, path: findUpgradePath(state.from, to)}
    return [...runUpgradeRules(upgrade), ...runRules(extraRules, upgrade)]
  }
  return mergeFindings(await checkPreUpgradeState(client, to, check), [...upgradeRules, ...extraRules])
}
