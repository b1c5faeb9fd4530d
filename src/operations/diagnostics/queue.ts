import type {Consumer} from '../../client/api/consumers.ts'
import type {JsonObject} from '../../lib/json.ts'
import type {ClientApplication} from '../../model/application.ts'
import type {DeadLetterRoute} from '../../model/dead_letters.ts'
import {findPolicyBlocker} from '../../model/effective_policy.ts'
import {isAvailable} from '../../model/queue_counts.ts'
import type {Retention} from '../../model/retention.ts'
import type {QueueSnapshot} from '../snapshot/history.ts'
import type {QueueDetails} from '../snapshot/queue_details.ts'
import type {Snapshot} from '../snapshot/snapshot.ts'
import {ClusterView} from './cluster_view.ts'
import {type Finding, runRules} from './finding.ts'
import {computeGrowthRate} from './health/backlog.ts'
import {queueRules} from './health/index.ts'
import {formatPolicyBlocker} from './health/policies.ts'
import {findOldestAgeMs, findSegmentSize, type LimitUsage, measureLimits, type SegmentSize} from './queue_usage.ts'

/** The data that `describe_queue` prints. */
export interface QueueDescription {
  queue: QueueDetails
  /** Whether the queue's consumers are known, which requires a running queue and statistics. */
  hasKnownActivity: boolean
  /** Whether rates are known. A missing rate then means 0: the broker omits events that have not occurred. */
  hasKnownRates: boolean
  retention: Retention
  limits: LimitUsage[]
  oldestAgeMs: number | undefined
  /** Set only for a stream. */
  segmentSize: SegmentSize | undefined
  /** The application that owns an exclusive queue, if it is known. */
  owner: ClientApplication | undefined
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
  /** The application of the consumer, as far as the user can see it. */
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
  const consumers = (details.consumer_details ?? []).map((consumer) => {
    const {name: channel, connection_name: connection, user} = consumer.channel_details
    const client = findApplication(cluster, connection, user)
    const unackedCount = snapshot.channels.find((candidate) => candidate.name === channel)?.messages_unacknowledged
    // 3.6 does not report `active`.
    return {consumer: {...consumer, active: consumer.active ?? true}, client, held: unackedCount}
  })
  return {
    queue: details,
    hasKnownActivity,
    hasKnownRates: hasKnownActivity && hasStatistics && isCounted && !snapshot.lacksRates,
    retention: cluster.retention(queue),
    limits: measureLimits(details, cluster.retention(queue)),
    oldestAgeMs: findOldestAgeMs(details),
    segmentSize: type === 'stream' ? findSegmentSize(details, definition) : undefined,
    // Only its owner can consume from an exclusive queue.
    owner: details.exclusive ? (consumers[0]?.client ?? findApplication(cluster, details.owner)) : undefined,
    growth: computeGrowthRate(details),
    policy: policy?.name,
    operatorPolicy: operatorPolicy?.name,
    policyDefinition: definition,
    ineffectivePolicies: rules.policies.flatMap((candidate) => {
      const blocker = findPolicyBlocker(candidate, details, rules)
      return blocker ? {name: candidate.name, reason: formatPolicyBlocker(blocker, type)} : []
    }),
    deadLetters: cluster.deadLetterRoute(queue),
    consumers,
    findings: runRules(queueRules, cluster)
      .filter(({rule, objects}) => rule !== 'stuck-consumer' || objects.some((candidate) => candidate.name === name))
      // Do not suggest the command that the user has just run.
      .map(({command, ...finding}) => ({...finding, ...(command && command[0] !== 'describe_queue' && {command})})),
  }
}

/** Without the monitoring tag, the connection of another user is hidden, and only the queue tells something about it. */
function findApplication(
  cluster: ClusterView,
  connection: string | undefined,
  user = '',
): ClientApplication | undefined {
  if (!connection) return undefined
  const host = /^\[?(\S+?)\]?:\d+ -> /.exec(connection)?.[1] ?? ''
  return cluster.findApplications([connection])[0] ?? {name: '', product: '', user, host, connections: [connection]}
}
