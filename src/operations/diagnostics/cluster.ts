import {type ClientApplication, groupByApplication} from '../../client/api/clients.js'
import type {Connection} from '../../client/api/connections.js'
import {type PolicyRules, resolveEffectivePolicy} from '../../client/api/effective_policy.js'
import type {QueueSnapshot} from '../../client/api/history.js'
import {Retention} from '../../client/api/retention.js'
import {Routing} from '../../client/api/routing.js'
import {type ExchangeSnapshot, keyOf, type Snapshot} from '../../client/api/snapshot.js'

interface ResourceRef {
  vhost: string
  name: string
}

/** A snapshot with the lookups that rules need: the consumers and limits of a queue, and the routing of an exchange. */
export class ClusterView {
  readonly #connections: Map<string, Connection>
  readonly #exchanges: Map<string, ExchangeSnapshot>
  readonly #queues: Map<string, QueueSnapshot>
  readonly #routing = new Map<string, Routing>()
  readonly #policies = new Map<string, PolicyRules>()
  /** The names of the consuming connections, by queue. */
  readonly #consumerConnections = new Map<string, Set<string | undefined>>()

  /** @param queues the queues that rules check */
  constructor(
    readonly snapshot: Snapshot,
    readonly queues: readonly QueueSnapshot[] = snapshot.queues,
  ) {
    this.#connections = new Map(snapshot.connections.map((connection) => [connection.name, connection]))
    this.#exchanges = new Map(snapshot.exchanges.map((exchange) => [keyOf(exchange), exchange]))
    this.#queues = new Map(snapshot.queues.map((queue) => [keyOf(queue), queue]))
    for (const {queue, channel_details: channel} of snapshot.consumers)
      this.#consumerConnections.set(
        keyOf(queue),
        (this.#consumerConnections.get(keyOf(queue)) ?? new Set()).add(channel.connection_name),
      )
  }

  /** Groups connections into applications. Connections that the user cannot see are skipped. */
  findApplications(connectionNames: Iterable<string | undefined>): ClientApplication[] {
    return groupByApplication([...new Set(connectionNames)].flatMap((name) => this.findConnection(name) ?? []))
  }

  findConnection(name: string | undefined): Connection | undefined {
    return this.#connections.get(name ?? '')
  }

  /**
   * Returns the applications that consume from any of these queues. The broker does not report who publishes to them.
   */
  findConsumingApplications(queues: readonly ResourceRef[]): ClientApplication[] {
    return this.findApplications(queues.flatMap((queue) => [...(this.#consumerConnections.get(keyOf(queue)) ?? [])]))
  }

  findExchange(ref: ResourceRef): ExchangeSnapshot | undefined {
    return this.#exchanges.get(keyOf(ref))
  }

  findQueue(ref: ResourceRef): QueueSnapshot | undefined {
    return this.#queues.get(keyOf(ref))
  }

  routing(vhost: string): Routing {
    const cached = this.#routing.get(vhost)
    if (cached) return cached
    const isInVhost = (resource: {vhost: string}) => resource.vhost === vhost
    const routing = new Routing(this.snapshot.exchanges.filter(isInVhost), this.snapshot.bindings.filter(isInVhost))
    this.#routing.set(vhost, routing)
    return routing
  }

  /** Returns the limits of a queue, from its arguments and policies. */
  retention(queue: QueueSnapshot): Retention {
    const {name, type, vhost, effective_policy_definition: definition} = queue
    const policy = definition ? {definition} : resolveEffectivePolicy({queue: name, type}, this.policyRules(vhost))
    return new Retention(queue, policy, this.snapshot.version)
  }

  policyRules(vhost: string): PolicyRules {
    const cached = this.#policies.get(vhost)
    if (cached) return cached
    const {policies, operatorPolicies, version} = this.snapshot
    const isInVhost = (policy: {vhost: string}) => policy.vhost === vhost
    const rules = {
      policies: policies.filter(isInVhost),
      operatorPolicies: operatorPolicies.filter(isInVhost),
      version,
    }
    this.#policies.set(vhost, rules)
    return rules
  }
}
