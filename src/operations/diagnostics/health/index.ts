import type {ClusterView} from '../cluster_view.ts'
import type {DiagnosticRule} from '../finding.ts'
import * as backlog from './backlog.ts'
import * as clients from './clients.ts'
import * as deadLetters from './dead_letters.ts'
import * as expiry from './expiry.ts'
import * as limits from './limits.ts'
import * as links from './links.ts'
import * as nodes from './nodes.ts'
import * as policies from './policies.ts'
import * as queues from './queues.ts'
import * as references from './references.ts'
import * as routing from './routing.ts'

/** The rules for a running cluster, roughly in order of urgency. Findings are returned in this order. */
export const healthRules: readonly DiagnosticRule<ClusterView>[] = [
  nodes.alarmRule,
  nodes.nodeDownRule,
  nodes.maintenanceRule,
  nodes.partitionRule,
  queues.queueDownRule,
  queues.unresponsiveQueueRule,
  routing.unroutableRule,
  expiry.expiringQueueRule,
  deadLetters.deadLettersRule,
  deadLetters.stuckDeadLettersRule,
  deadLetters.deadLetterTargetDownRule,
  clients.stuckConsumerRule,
  queues.redeliveryLoopRule,
  links.shovelDownRule,
  links.brokenShovelRule,
  links.federationLinkDownRule,
  references.missingUpstreamRule,
  references.missingTargetRule,
  limits.queueFullRule,
  limits.limitReachedRule,
  limits.channelLimitRule,
  backlog.growingQueueRule,
  nodes.fileDescriptorsRule,
  nodes.erlangProcessesRule,
  clients.connectionLeakRule,
  clients.channelLeakRule,
  clients.connectionChurnRule,
  nodes.idleTracingRule,
  backlog.noConsumerRule,
  policies.ineffectivePolicyRule,
  queues.noSpareMemberRule,
  queues.singleReplicaRule,
  queues.unsynchronisedMirrorRule,
  nodes.mixedVersionsRule,
  nodes.noStatisticsRule,
  queues.uncheckedQueuesRule,
  clients.uncheckedConsumersRule,
  policies.uncheckedPoliciesRule,
]

/** The rules that apply to a single queue. */
export const queueRules: readonly DiagnosticRule<ClusterView>[] = [
  queues.queueDownRule,
  queues.unresponsiveQueueRule,
  clients.stuckConsumerRule,
  queues.redeliveryLoopRule,
  expiry.expiringQueueRule,
  deadLetters.deadLettersRule,
  deadLetters.stuckDeadLettersRule,
  deadLetters.deadLetterTargetDownRule,
  limits.queueFullRule,
  backlog.growingQueueRule,
  backlog.noConsumerRule,
  nodes.noStatisticsRule,
  queues.uncheckedQueuesRule,
  clients.uncheckedConsumersRule,
  policies.uncheckedPoliciesRule,
]
