import type {ClusterView} from '../cluster_view.js'
import type {DiagnosticRule} from '../finding.js'
import * as backlog from './backlog.js'
import * as clients from './clients.js'
import * as deadLetters from './dead_letters.js'
import * as expiry from './expiry.js'
import * as limits from './limits.js'
import * as links from './links.js'
import * as nodes from './nodes.js'
import * as policies from './policies.js'
import * as queues from './queues.js'
import * as references from './references.js'
import * as routing from './routing.js'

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
