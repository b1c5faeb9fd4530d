import type {ClusterView} from '../cluster_view.js'
import type {DiagnosticRule} from '../finding.js'
import {growingQueueRule, noConsumerRule} from './backlog.js'
import {channelLeakRule, connectionLeakRule, stuckConsumerRule, uncheckedConsumersRule} from './clients.js'
import {deadLettersRule, deadLetterTargetDownRule, stuckDeadLettersRule} from './dead_letters.js'
import {channelLimitRule, limitReachedRule, queueFullRule} from './limits.js'
import {federationLinkDownRule, shovelDownRule} from './links.js'
import {
  alarmRule,
  erlangProcessesRule,
  fileDescriptorsRule,
  maintenanceRule,
  mixedVersionsRule,
  nodeDownRule,
  noStatisticsRule,
  partitionRule,
} from './nodes.js'
import {ineffectivePolicyRule, uncheckedPoliciesRule} from './policies.js'
import {
  noSpareMemberRule,
  queueDownRule,
  redeliveryLoopRule,
  uncheckedQueuesRule,
  unsynchronisedMirrorRule,
} from './queues.js'
import {unroutableRule} from './routing.js'

/** The rules for a running cluster, most severe first. */
export const healthRules: readonly DiagnosticRule<ClusterView>[] = [
  alarmRule,
  nodeDownRule,
  maintenanceRule,
  partitionRule,
  queueDownRule,
  unroutableRule,
  deadLettersRule,
  stuckDeadLettersRule,
  deadLetterTargetDownRule,
  stuckConsumerRule,
  redeliveryLoopRule,
  shovelDownRule,
  federationLinkDownRule,
  queueFullRule,
  limitReachedRule,
  channelLimitRule,
  growingQueueRule,
  fileDescriptorsRule,
  erlangProcessesRule,
  connectionLeakRule,
  channelLeakRule,
  noConsumerRule,
  ineffectivePolicyRule,
  noSpareMemberRule,
  unsynchronisedMirrorRule,
  mixedVersionsRule,
  noStatisticsRule,
  uncheckedQueuesRule,
  uncheckedConsumersRule,
  uncheckedPoliciesRule,
]

/** The rules that apply to a single queue. */
export const queueRules: readonly DiagnosticRule<ClusterView>[] = [
  queueDownRule,
  stuckConsumerRule,
  redeliveryLoopRule,
  deadLettersRule,
  stuckDeadLettersRule,
  deadLetterTargetDownRule,
  queueFullRule,
  growingQueueRule,
  noConsumerRule,
  noStatisticsRule,
  uncheckedQueuesRule,
  uncheckedConsumersRule,
  uncheckedPoliciesRule,
]
