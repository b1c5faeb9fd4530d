import type {Consumer} from '../../client/api/consumers.js'
import type {JsonObject} from '../../lib/json.js'
import type {ClientApplication} from '../../model/application.js'
import type {DeadLetterRoute} from '../../model/dead_letters.js'
import {findPolicyBlocker} from '../../model/effective_policy.js'
import {isAvailable} from '../../model/queue_counts.js'
import type {Retention} from '../../model/retention.js'
import type {QueueSnapshot} from '../snapshot/history.js'
import type {QueueDetails} from '../snapshot/queue_details.js'
import type {Snapshot} from '../snapshot/snapshot.js'
import {ClusterView} from './cluster_view.js'
import {type Finding, runRules} from './finding.js'
import {computeGrowthRate} from './health/backlog.js'
import {queueRules} from './health/index.js'
import {formatPolicyBlocker} from './health/policies.js'

/** The data that `describe_queue` prints. */
export interface QueueDescription {
  queue: QueueDetails
  /** Whether the queue's consumers are known, which requires a running queue and statistics. */
  hasKnownActivity: boolean
  /** Whether rates are known. A missing rate then means 0: the broker omits events that have not occurred. */
  hasKnownRates: boolean
  retention: Retention
  /** The change in queue length over the last minute, in messages per second; `undefined` without samples. */
  growth: number | undefined
  policy: string | undefined
  operatorPolicy: string | undefined
  /** The combined definition of the policy and the operator policy. */
  policyDefinition: JsonObject
  /** Policies that match the queue but do not apply to it. */
  ineffectivePolicies: {name: string; reason: string}[]
  deadLetters?: DeadLetterRoute | undefined
  consumers: ConsumerDescription[]
  findings: Finding[]
}

export interface ConsumerDescription {
  consumer: Consumer
  /** The application of the consumer; `undefined` if the user cannot see its connection. */
  client: ClientApplication | undefined
  /** The unacknowledged messages on the consumer's channel, including those from other queues. */
  held: number | undefined
}

/** Builds the result of `describe_queue` from a snapshot, without sending requests. */
export function describeQueue(snapshot: Snapshot, details: QueueDetails): QueueDescription {
  const {vhost, name, type} = details
  const hasKnownActivity = isAvailable(details) && !snapshot.lacksStatistics
  const hasStatistics = details.message_stats !== undefined || details.consumers !== undefined
  // The broker counts nothing for a consumer without a channel: MQTT, stream and AMQP 1.0 clients (4.2.5).
  const isCounted = (details.consumer_details ?? []).every(({channel_details: channel}) => channel.name)
  const listed = snapshot.queues.find((candidate) => candidate.name === name)
  // A new queue has no statistics, and so no count, until its first consumer would be listed too.
  const queue: QueueSnapshot = hasKnownActivity
    ? {
        ...listed,
        consumers: details.consumer_details?.length ?? 0,
        ...details,
        message_stats: {...details.message_stats, ...listed?.message_stats},
      }
    : details
  const cluster = new ClusterView(
    {...snapshot, queues: [queue, ...snapshot.queues.filter((other) => other !== listed)]},
    [queue],
  )
  const rules = cluster.policyRules(vhost)
  const {policy, operatorPolicy, definition} = cluster.resolvePolicy(queue)
  return {
    queue: details,
    hasKnownActivity,
    hasKnownRates: hasKnownActivity && hasStatistics && isCounted && !snapshot.lacksRates,
    retention: cluster.retention(queue),
    growth: computeGrowthRate(details),
    policy: policy?.name,
    operatorPolicy: operatorPolicy?.name,
    policyDefinition: definition,
    ineffectivePolicies: rules.policies.flatMap((candidate) => {
      const blocker = findPolicyBlocker(candidate, details, rules)
      return blocker ? {name: candidate.name, reason: formatPolicyBlocker(blocker, type)} : []
    }),
    deadLetters: cluster.deadLetterRoute(queue),
    consumers: (details.consumer_details ?? []).map((consumer) => {
      const {name: channel, connection_name: connection} = consumer.channel_details
      const [client] = cluster.findApplications([connection])
      const unackedCount = snapshot.channels.find((candidate) => candidate.name === channel)?.messages_unacknowledged
      // 3.6 does not report `active`.
      return {consumer: {...consumer, active: consumer.active ?? true}, client, held: unackedCount}
    }),
    findings: runRules(queueRules, cluster)
      .filter(({rule, objects}) => rule !== 'stuck-consumer' || objects.some((candidate) => candidate.name === name))
      // Do not suggest the command that the user has just run.
      .map(({command, ...finding}) => ({...finding, ...(command && command[0] !== 'describe_queue' && {command})})),
  }
}
