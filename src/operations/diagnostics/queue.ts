import type {Application} from '../../client/api/clients.js'
import type {Consumer} from '../../client/api/consumers.js'
import {effectivePolicy, findObstacle} from '../../client/api/effective_policy.js'
import type {QueueDetails} from '../../client/api/queue_details.js'
import type {SeenQueue} from '../../client/api/recent.js'
import type {Retention} from '../../client/api/retention.js'
import type {Snapshot} from '../../client/api/snapshot.js'
import type {JsonObject} from '../../lib/json.js'
import {Cluster} from './cluster.js'
import {type Finding, findAll} from './finding.js'
import {queueRules} from './health/index.js'
import {obstacleText} from './health/policies.js'
import {growthOf} from './health/queues.js'

/** All that is known about one queue. */
export interface Description {
  queue: QueueDetails
  keeps: Retention
  /** Messages a second in the last minute. Negative if the queue gets shorter, missing if the broker does not know. */
  growth?: number
  policy?: string
  operatorPolicy?: string
  /** What both set together. */
  settings: JsonObject
  /** Policies that match the queue too. */
  idlePolicies: {name: string; reason: string}[]
  deadLetters?: {exchange: string; routing_key: string | null; queues: string[]}
  consumers: Consuming[]
  findings: Finding[]
}

export interface Consuming {
  consumer: Consumer
  /** Missing if the user may not see its connection. */
  client?: Application
  /** Messages that its channel holds, also from other queues. */
  held?: number
}

/** Describes a queue, with what the rules find about it. */
export function describeQueue(snapshot: Snapshot, details: QueueDetails): Description {
  const {vhost, name, type} = details
  const queue: SeenQueue = {...details, consumers: details.consumers ?? 0}
  const cluster = new Cluster(snapshot, [queue])
  const rules = cluster.policyRules(vhost)
  const {policy, operatorPolicy, definition} = effectivePolicy({queue: name, type}, rules)
  const keeps = cluster.keeps(queue)
  const growth = growthOf(details)
  return {
    queue: details,
    keeps,
    ...(growth !== undefined && {growth}),
    ...(policy && {policy: policy.name}),
    ...(operatorPolicy && {operatorPolicy: operatorPolicy.name}),
    settings: definition,
    idlePolicies: rules.policies.flatMap((each) => {
      const obstacle = findObstacle(each, details, rules)
      return obstacle ? {name: each.name, reason: obstacleText(obstacle, type)} : []
    }),
    ...findDeadLetters(cluster, queue, keeps),
    consumers: (details.consumer_details ?? []).map((consumer) => {
      const {name: channel, connection_name: connection} = consumer.channel_details
      const [client] = cluster.applications([connection])
      const held = snapshot.channels.find((each) => each.name === channel)?.messages_unacknowledged
      return {consumer, ...(client && {client}), ...(held !== undefined && {held})}
    }),
    findings: findAll(queueRules, cluster)
      .filter(({rule, objects}) => rule !== 'stuck-consumer' || objects.some((each) => each.name === name))
      // Who reads this need not call the same command again.
      .map(({command, ...finding}) => ({...finding, ...(command && command[0] !== 'describe_queue' && {command})})),
  }
}

function findDeadLetters(
  cluster: Cluster,
  {vhost, name}: SeenQueue,
  keeps: Retention,
): Pick<Description, 'deadLetters'> {
  const exchange = keeps.get('dead-letter-exchange')
  if (exchange === undefined) return {}
  const key = keeps.get('dead-letter-routing-key')?.toString()
  // Messages keep their own routing keys, unless the queue sets one. Those from the default exchange have its name.
  const queues = cluster.routing(vhost).queuesBehind(String(exchange), key ?? (exchange === '' ? name : undefined))
  const there = [...queues].filter((each) => cluster.findQueue({vhost, name: each}))
  return {deadLetters: {exchange: String(exchange), routing_key: key ?? null, queues: there}}
}
