import type {ClusterView} from '../cluster_view.js'
import type {DiagnosticRule} from '../finding.js'
import {manyChannelsRule, manyConnectionsRule, stuckConsumerRule} from './clients.js'
import {deadLettersRule} from './dead_letters.js'
import {federationLinkDownRule, shovelDownRule} from './links.js'
import {
  alarmRule,
  fileDescriptorsRule,
  maintenanceRule,
  mixedVersionsRule,
  nodeDownRule,
  noStatisticsRule,
  partitionRule,
} from './nodes.js'
import {ineffectivePolicyRule} from './policies.js'
import {growingQueueRule, noConsumerRule, queueDownRule, queueFullRule, unsynchronisedMirrorRule} from './queues.js'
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
  stuckConsumerRule,
  shovelDownRule,
  federationLinkDownRule,
  queueFullRule,
  growingQueueRule,
  fileDescriptorsRule,
  manyConnectionsRule,
  manyChannelsRule,
  noConsumerRule,
  ineffectivePolicyRule,
  unsynchronisedMirrorRule,
  mixedVersionsRule,
  noStatisticsRule,
]

/** The rules that apply to a single queue. */
export const queueRules: readonly DiagnosticRule<ClusterView>[] = [
  queueDownRule,
  stuckConsumerRule,
  deadLettersRule,
  queueFullRule,
  growingQueueRule,
  noConsumerRule,
  noStatisticsRule,
]
