import type {Connection} from '../../client/api/connections/index.ts'
import {groupBy} from '../../lib/collections.ts'
import type {ClientApplication} from '../../model/application.ts'
import {describeMissing, supports} from '../../model/capabilities.ts'
import type {DeadLetterRoute} from '../../model/dead_letters.ts'
import {
  type EffectivePolicy,
  findUnknownPolicy,
  type PolicyRules,
  resolveEffectivePolicy,
} from '../../model/effective_policy.ts'
import {countPolls, findPollingChannels} from '../../model/polling.ts'
import {isAvailable} from '../../model/queue_counts.ts'
import type {Retention} from '../../model/retention.ts'
import {keyOf} from '../../model/topology.ts'
import {VhostState} from '../../model/vhost_state.ts'
import type {ChannelSnapshot, QueueSnapshot} from '../snapshot/history.ts'
import type {Snapshot} from '../snapshot/snapshot.ts'
import {groupByApplication} from '../state/clients.ts'
import type {ResourceRef} from '../state/counts.ts'
import type {DiagnosticRule} from './finding.ts'

/** A snapshot with the lookups that rules need: the consumers and limits of a queue, and the routing of an exchange. */
export class ClusterView {
  readonly #connections: Map<string, Connection>
  readonly #queues: Map<string, QueueSnapshot>
  readonly #states = new Map<string, VhostState>()
  readonly #policies = new Map<string, PolicyRules>()
  readonly #groups = new Map<object, Map<string, object[]>>()
  #pollingChannels: ChannelSnapshot[] | undefined
  readonly #consumers: Map<string, Snapshot['consumers'][number][]>
  readonly snapshot: Snapshot
  readonly queues: readonly QueueSnapshot[]

  /** @param queues the queues that rules check */
  constructor(snapshot: Snapshot, queues: readonly QueueSnapshot[] = snapshot.queues) {
    this.snapshot = snapshot
    this.queues = queues
    this.#connections = new Map(snapshot.connections.map((connection) => [connection.name, connection]))
    this.#queues = new Map(snapshot.queues.map((queue) => [keyOf(queue), queue]))
    this.#consumers = groupBy(snapshot.consumers, ({queue}) => keyOf(queue))
  }

  /** The running nodes whose RabbitMQ version is known. */
  get nodeVersions(): {name: string; version: string}[] {
    return this.snapshot.nodes.flatMap(({name, running, applications}) => {
      const version = running && applications?.find((application) => application.name === 'rabbit')?.version
      return version ? [{name, version}] : []
    })
  }

  get hasMixedVersions(): boolean {
    return new Set(this.nodeVersions.map(({version}) => version)).size > 1
  }

  /** Why the maintenance mode of the nodes cannot be checked; `undefined` if it can, or if there is only one node. */
  get unknownMaintenanceReason(): string | undefined {
    const {nodes, version} = this.snapshot
    const reason = nodes.length > 1 ? describeMissing(version, 'maintenanceState') : undefined
    return reason && `maintenance mode was not checked: ${reason}`
  }

  /** Groups connections into applications. Connections that the user cannot see are skipped. */
  findApplications(connectionNames: Iterable<string | undefined>): ClientApplication[] {
    return groupByApplication([...new Set(connectionNames)].flatMap((name) => this.findConnection(name) ?? []))
  }

  findConnection(name: string | undefined): Connection | undefined {
    return this.#connections.get(name ?? '')
  }

  /**
   * Returns all channels in a queue's virtual host that use `basic.get`, or none if the queue is not polled. By default, the
   * broker does not report which channel polls which queue.
   */
  findPollingChannels(queue: QueueSnapshot): ChannelSnapshot[] {
    this.#pollingChannels ??= this.snapshot.channels.filter((channel) => countPolls(channel) > 0)
    return findPollingChannels(queue, this.inVhost(this.#pollingChannels, queue.vhost))
  }

  /** Returns the applications that consume from a queue or, if it has no consumers, those that may poll it with `basic.get`. */
  findWorkers(queue: QueueSnapshot): ClientApplication[] {
    if (queue.consumers) return this.findConsumingApplications([queue])
    const channels = this.findPollingChannels(queue)
    return this.findApplications(channels.map(({connection_details: connection}) => connection?.name))
  }

  /** Returns the applications that consume from these queues. The broker does not report who publishes to them. */
  findConsumingApplications(queues: readonly ResourceRef[]): ClientApplication[] {
    const consumers = queues.flatMap((queue) => this.findConsumers(queue))
    return this.findApplications(consumers.map(({channel_details: channel}) => channel.connection_name))
  }

  findConsumers(queue: ResourceRef): Snapshot['consumers'] {
    return this.#consumers.get(keyOf(queue)) ?? []
  }

  findQueue(ref: ResourceRef): QueueSnapshot | undefined {
    return this.#queues.get(keyOf(ref))
  }

  /** Returns where the dead letters of a queue go, or `undefined` if it has no dead-letter exchange. */
  deadLetterRoute(queue: QueueSnapshot): DeadLetterRoute | undefined {
    return this.state(queue.vhost).deadLetterRoute(queue.name)
  }

  /** Returns the queues that may get the dead letters of a queue. */
  findDeadLetterQueues(queue: QueueSnapshot): QueueSnapshot[] {
    return this.deadLetterRoute(queue)?.queues.flatMap((name) => this.findQueue({vhost: queue.vhost, name}) ?? []) ?? []
  }

  /** Returns the queues that get the expired messages of a delay queue only through routing keys in a `CC` header. */
  findCcQueues(queue: QueueSnapshot): QueueSnapshot[] {
    const names = this.retention(queue).isDelayQueue ? this.deadLetterRoute(queue)?.ccQueues : undefined
    return names?.flatMap((name) => this.findQueue({vhost: queue.vhost, name}) ?? []) ?? []
  }

  /** Selects the items of a virtual host from a list of the snapshot, in constant time after the first call. */
  inVhost<T extends {vhost: string}>(items: readonly T[], vhost: string): T[] {
    return (this.#groups.getOrInsertComputed(items, () => groupBy(items, (item) => item.vhost)).get(vhost) ?? []) as T[]
  }

  /**
   * Returns the queues, policies and routing of one virtual host in the snapshot. Each queue's policy comes from its
   * `effective_policy_definition` if present, because the user may not be allowed to list policies.
   */
  state(vhost: string): VhostState {
    return this.#states.getOrInsertComputed(vhost, () => {
      const {exchanges, bindings, version} = this.snapshot
      const queues = [...new Set([...this.inVhost(this.snapshot.queues, vhost), ...this.inVhost(this.queues, vhost)])]
      const downQueues = queues.filter((queue) => queue.type === 'classic' && !isAvailable(queue))
      const resolve = (queue: QueueSnapshot) =>
        queue.effective_policy_definition ?? this.resolvePolicy(queue).definition
      return new VhostState({
        vhost,
        rules: this.policyRules(vhost),
        queues: new Map(queues.map((queue) => [queue.name, queue])),
        definitions: new Map(queues.map((queue) => [queue.name, resolve(queue)])),
        hasAllQueues: true,
        consumers: new Map(queues.map(({name, consumers}) => [name, consumers ?? 'unknown'])),
        topology: {
          exchanges: this.inVhost(exchanges, vhost),
          bindings: this.inVhost(bindings, vhost),
          queuesWithUnknownBindings: supports(version, 'bindingsOfDownQueues') ? [] : downQueues.map(({name}) => name),
        },
      })
    })
  }

  /** Returns the limits of a queue, from its arguments and policies. */
  retention(queue: QueueSnapshot): Retention {
    return this.state(queue.vhost).retention(queue.name)
  }

  /** Finds the policies of a queue by their patterns or, if one cannot be evaluated, as the broker reports them. */
  resolvePolicy(queue: QueueSnapshot): EffectivePolicy {
    const target = {queue: queue.name, type: queue.type, reported: queue}
    const rules = this.policyRules(queue.vhost)
    if (!findUnknownPolicy(target, rules)) return resolveEffectivePolicy(target, rules)
    return {
      policy: rules.policies.find(({name}) => name === queue.policy),
      operatorPolicy: rules.operatorPolicies.find(({name}) => name === queue.operator_policy),
      definition: queue.effective_policy_definition ?? {},
    }
  }

  policyRules(vhost: string): PolicyRules {
    return this.#policies.getOrInsertComputed(vhost, () => {
      const {policies, operatorPolicies, version} = this.snapshot
      const isInVhost = (policy: {vhost: string}) => policy.vhost === vhost
      return {policies: policies.filter(isInVhost), operatorPolicies: operatorPolicies.filter(isInVhost), version}
    })
  }
}

type HealthRule = DiagnosticRule<ClusterView>

/** Defines a `doctor` rule, whose `find` function reports one type of problem in a running cluster. */
export function healthRule(name: string, category: HealthRule['category'], find: HealthRule['find']): HealthRule {
  return {name, category, find}
}

/** Defines a `doctor` rule that reports warnings, even if its category defaults to errors. */
export const warningRule: typeof healthRule = (name, category, find) => ({name, category, severity: 'warning', find})
