import {type Application, listApplications} from '../../client/api/clients.js'
import type {Connection} from '../../client/api/connections.js'
import {effectivePolicy, type PolicyRules} from '../../client/api/effective_policy.js'
import type {SeenQueue} from '../../client/api/recent.js'
import {Retention} from '../../client/api/retention.js'
import {Routing} from '../../client/api/routing.js'
import {keyOf, type SeenExchange, type Snapshot} from '../../client/api/snapshot.js'

interface Place {
  vhost: string
  name: string
}

/** A snapshot with what rules look up in it: who uses a queue, what a queue keeps, where an exchange leads. */
export class Cluster {
  readonly #connections: Map<string, Connection>
  readonly #exchanges: Map<string, SeenExchange>
  readonly #queues: Map<string, SeenQueue>
  readonly #routing = new Map<string, Routing>()
  readonly #policies = new Map<string, PolicyRules>()
  /** The names of the connections that consume from a queue. */
  readonly #consuming = new Map<string, Set<string | undefined>>()

  /** @param queues those that rules examine */
  constructor(
    readonly now: Snapshot,
    readonly queues: readonly SeenQueue[] = now.queues,
  ) {
    this.#connections = new Map(now.connections.map((connection) => [connection.name, connection]))
    this.#exchanges = new Map(now.exchanges.map((exchange) => [keyOf(exchange), exchange]))
    this.#queues = new Map(now.queues.map((queue) => [keyOf(queue), queue]))
    for (const {queue, channel_details: channel} of now.consumers)
      this.#consuming.set(keyOf(queue), (this.#consuming.get(keyOf(queue)) ?? new Set()).add(channel.connection_name))
  }

  /** The applications behind connections, as far as the user may see them. */
  applications(connections: Iterable<string | undefined>): Application[] {
    return listApplications([...new Set(connections)].flatMap((name) => this.findConnection(name) ?? []))
  }

  findConnection(name: string | undefined): Connection | undefined {
    return this.#connections.get(name ?? '')
  }

  /** The applications that consume from any of these queues. The broker does not tell who publishes to them. */
  consumersOf(queues: readonly Place[]): Application[] {
    return this.applications(queues.flatMap((queue) => [...(this.#consuming.get(keyOf(queue)) ?? [])]))
  }

  findExchange(place: Place): SeenExchange | undefined {
    return this.#exchanges.get(keyOf(place))
  }

  findQueue(place: Place): SeenQueue | undefined {
    return this.#queues.get(keyOf(place))
  }

  /** The ways of messages in a virtual host. */
  routing(vhost: string): Routing {
    const known = this.#routing.get(vhost)
    if (known) return known
    const isHere = (each: {vhost: string}) => each.vhost === vhost
    const routing = new Routing(this.now.exchanges.filter(isHere), this.now.bindings.filter(isHere))
    this.#routing.set(vhost, routing)
    return routing
  }

  /** Which messages a queue keeps, by its arguments and policies. */
  keeps(queue: SeenQueue): Retention {
    const {name, type, vhost, effective_policy_definition: definition} = queue
    const policy = definition ? {definition} : effectivePolicy({queue: name, type}, this.policyRules(vhost))
    return new Retention(queue, policy, this.now.release)
  }

  policyRules(vhost: string): PolicyRules {
    const known = this.#policies.get(vhost)
    if (known) return known
    const {policies, operatorPolicies, release} = this.now
    const isHere = (policy: {vhost: string}) => policy.vhost === vhost
    const rules = {policies: policies.filter(isHere), operatorPolicies: operatorPolicies.filter(isHere), release}
    this.#policies.set(vhost, rules)
    return rules
  }
}
