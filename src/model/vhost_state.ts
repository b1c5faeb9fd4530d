import {type JsonObject, toCanonicalJson} from '../lib/json.ts'
import type {QueueDefinition, QueueState} from './behaviour/settings.ts'
import type {Messages} from './binding_match.ts'
import {type DeadLetterRoute, findDeadLetterRoute} from './dead_letters.ts'
import {type EffectivePolicy, type PolicyRules, resolvePossiblePolicies} from './effective_policy.ts'
import type {Queue} from './queue.ts'
import {type Count, countOf, hasStaleCounts, sumOf} from './queue_counts.ts'
import {Retention} from './retention.ts'
import {NotLoaded, Routing, type Topology} from './routing.ts'

/** A message count, and the total size of the message bodies in bytes. */
export interface Volume {
  messages: Count
  bytes: Count
  /** If `messages` is unknown: that number by the last counts of quorum queues, which may be seconds old. */
  estimate?: Count
}

export const unknownVolume: Volume = {messages: 'unknown', bytes: 'unknown'}
export const emptyVolume: Volume = {messages: 0, bytes: 0}

/** Adds up message counts and sizes in bytes. A sum is unknown if one of its terms is. */
export function sumVolumes(volumes: readonly Volume[]): Volume {
  const sum = {messages: sumOf(volumes.map(({messages}) => messages)), bytes: sumOf(volumes.map(({bytes}) => bytes))}
  const estimate = sumOf(volumes.map((each) => each.estimate ?? each.messages))
  return estimate === sum.messages ? sum : {...sum, estimate}
}

/** A queue as `GET /api/queues` reports it, or only the definition of one that is about to be declared. */
export type QueueRecord = QueueDefinition & Partial<Queue>

/** What has been read about a virtual host. An absent field has not been loaded. */
export interface VhostFacts {
  vhost: string
  rules: PolicyRules
  /** The loaded queues, by name. The value is `undefined` for a queue that is known not to exist. */
  queues: ReadonlyMap<string, QueueRecord | undefined>
  hasAllQueues: boolean
  /** The effective policy definitions that are already known, by queue name. Others are computed from `rules`. */
  definitions?: ReadonlyMap<string, JsonObject> | undefined
  topology?: Omit<Topology, 'policies'> | undefined
  consumers?: ReadonlyMap<string, Count> | undefined
  /** Measured message counts and sizes, by queue name. They are more recent than the counts in `queues`. */
  volumes?: ReadonlyMap<string, Volume>
  /**
   * Whether each quorum queue had traffic while it was counted. Only `idle` makes its count exact. `unreadable` means
   * that the broker does not report the Raft log, and `unchecked` that the test was skipped.
   */
  activity?: ReadonlyMap<string, 'idle' | 'active' | 'unreadable' | 'unchecked'>
  /**
   * The runtime parameters of the virtual host, which include its federation upstreams and upstream sets. May be left
   * empty if no policy federates; `'unknown'` if they could not be read.
   */
  upstreams?: readonly JsonObject[] | 'unknown' | undefined
}

/** What an operation does to a virtual host. An absent field stays as it is. */
interface VhostChanges extends Partial<Pick<Topology, 'exchanges' | 'bindings'>> {
  rules?: PolicyRules
  /** The queues to declare, which start empty and without consumers. A queue that replaces another gets its bindings. */
  declaredQueues?: readonly QueueDefinition[]
  deletedQueues?: readonly string[]
}

/**
 * An immutable picture of a virtual host, or of a part of it: as it was loaded, or as it would be after changes. Asking
 * for a queue, a route or a consumer count that was not loaded throws NotLoaded.
 */
export class VhostState {
  readonly #retentions = new Map<string, Retention[]>()
  readonly #deadLetterRoutes = new Map<string, DeadLetterRoute | undefined>()
  readonly #keptRoutes = new Map<string, boolean>()
  #routing: Routing | undefined
  #hasRejectingQueues: boolean | undefined
  #origin: VhostState | undefined
  readonly facts: VhostFacts

  constructor(facts: VhostFacts) {
    this.facts = facts
  }

  get queues(): QueueRecord[] {
    const {queues, hasAllQueues} = this.facts
    return hasAllQueues ? [...queues.values()].flatMap((queue) => queue ?? []) : this.#throwNotLoaded('all queues')
  }

  get topology(): Omit<Topology, 'policies'> {
    return this.facts.topology ?? this.#throwNotLoaded('the routes')
  }

  get routing(): Routing {
    this.#routing ??= new Routing({...this.topology, policies: this.facts.rules.policies})
    return this.#routing
  }

  /** Whether any queue rejects publishes when it is full. */
  get hasRejectingQueues(): boolean {
    this.#hasRejectingQueues ??= this.queues.some(({name}) =>
      this.possibleRetentions(name).some((each) => each.mayReject),
    )
    return this.#hasRejectingQueues
  }

  /**
   * Whether `exchange` routes messages in the same way, and to the same unchanged queues, in this state and in `other`.
   * Always false unless this state was created by `other.withChanges`.
   */
  hasRoutesOf(other: VhostState, exchange: string): boolean {
    if (this.#origin !== other) return false
    return this.#keptRoutes.getOrInsertComputed(exchange, () => {
      const isKept = (name: string) => this.findQueue(name) === other.findQueue(name)
      if (exchange === '') return [...this.facts.queues.keys()].every(isKept)
      return (
        this.routing.hasRoutesOf(other.routing, exchange) &&
        [...this.routing.findReachableQueues(exchange)].every(isKept)
      )
    })
  }

  /**
   * Returns a queue, or `undefined` if it does not exist. `withChanges` reuses the objects of the queues that it keeps, so
   * `before.findQueue(name) !== after.findQueue(name)` detects a replaced queue.
   */
  findQueue(name: string): QueueRecord | undefined {
    const {queues, hasAllQueues} = this.facts
    return hasAllQueues || name === '' || queues.has(name) ? queues.get(name) : this.#throwNotLoaded(`queue '${name}'`)
  }

  /** Returns a queue with the policies of its virtual host. Throws NotLoaded if it is missing or was not loaded. */
  queueState(name: string): QueueState & {queue: QueueRecord} {
    return {queue: this.findQueue(name) ?? this.#throwNotLoaded(`queue '${name}'`), rules: this.facts.rules}
  }

  /** Whether a queue exists and is neither auto-delete nor exclusive. */
  isLongLived = (name: string): boolean => {
    const queue = this.findQueue(name)
    return queue !== undefined && !queue.auto_delete && !queue.exclusive
  }

  /**
   * Returns the policies that may apply to a queue: several only if the broker has not reported its choice.
   *
   * @throws ToolError (65) if too many policy patterns cannot be evaluated
   */
  possiblePolicies(name: string): EffectivePolicy[] {
    const {queue, rules} = this.queueState(name)
    return resolvePossiblePolicies({queue: name, type: queue.type, reported: queue}, rules)
  }

  /**
   * Returns the retention settings of a queue under each policy that may apply to it.
   *
   * @throws ToolError (65) if too many policy patterns cannot be evaluated
   */
  possibleRetentions(name: string): Retention[] {
    return this.#retentions.getOrInsertComputed(name, () => {
      const {queue, rules} = this.queueState(name)
      const definition = this.facts.definitions?.get(name)
      const policies = definition ? [{definition}] : this.possiblePolicies(name)
      return policies.map((policy) => new Retention(queue, policy, rules.version))
    })
  }

  /** Returns the first of `possibleRetentions`. To decide whether messages may be lost, use all of them. */
  retention(name: string): Retention {
    return this.possibleRetentions(name)[0] as Retention
  }

  /** Whether a queue has both a message TTL and a dead-letter exchange under any of the policies that may apply. */
  mayDelay(name: string): boolean {
    return this.possibleRetentions(name).some((each) => each.isDelayQueue)
  }

  /** Returns where the dead letters of a queue go, or `undefined` if it has no dead-letter exchange. */
  deadLetterRoute(name: string): DeadLetterRoute | undefined {
    const retention = this.retention(name)
    if (retention.deadLetterExchange === undefined) return undefined
    const exists = (target: string) => this.findQueue(target) !== undefined
    return this.#deadLetterRoutes.getOrInsertComputed(name, () =>
      findDeadLetterRoute({name, retention}, this.routing, exists),
    )
  }

  /** Returns the existing queues that messages published to an exchange may reach. */
  findReceivers(exchange: string, messages: Messages = {}): string[] {
    return [...this.routing.findReachableQueues(exchange, messages)].filter((name) => this.findQueue(name))
  }

  /**
   * Returns the number and size of a queue's messages, ready and unacknowledged. Without a measurement in `facts.volumes`,
   * the size of a non-empty queue is `'unknown'`. So is a count that may be seconds old, as for a quorum queue.
   */
  volume(name: string): Volume {
    const {queue} = this.queueState(name)
    const measured = this.facts.volumes?.get(name)
    if (measured) return measured
    const messages = countOf(queue)
    if (hasStaleCounts(queue)) return queue.type === 'quorum' ? {...unknownVolume, estimate: messages} : unknownVolume
    return messages === 0 ? emptyVolume : {messages, bytes: 'unknown'}
  }

  /** Returns the last known number of messages in a queue, which may be stale. */
  lastCount(name: string): Count {
    return this.facts.volumes?.get(name)?.messages ?? countOf(this.queueState(name).queue)
  }

  /** Returns the last known message count for the report of a risk. A count of 0 that may be stale is `'unknown'`. */
  backlog(name: string): Count {
    return this.lastCount(name) || (this.isEmpty(name) ? 0 : 'unknown')
  }

  /** Whether a queue is known to have no messages. A quorum queue that may be in use can have more than it reports. */
  isEmpty(name: string): boolean {
    const activity = this.facts.activity?.get(name)
    return this.volume(name).messages === 0 && activity !== 'active' && activity !== 'unreadable'
  }

  /** Returns the loaded number of consumers of a queue. The broker takes up to five seconds to report a new consumer. */
  consumers(name: string): Count {
    return this.facts.consumers?.get(name) ?? this.#throwNotLoaded(`the consumers of '${name}'`)
  }

  /** Returns a copy of this state in which the given facts, such as newly measured counts, replace the old ones. */
  withFacts(facts: Partial<VhostFacts>): VhostState {
    const next = new VhostState({...this.facts, ...facts})
    if (!('topology' in facts || 'rules' in facts)) next.#routing = this.#routing
    return next
  }

  /**
   * Returns a copy of this state in which each queue has as many consumers as `listClients` returns for it. This lets a
   * caller count clients that poll with `basic.get`, which the broker does not report as consumers.
   */
  withConsumers(listClients: (queue: string) => readonly unknown[] | undefined): VhostState {
    return this.withFacts({consumers: new Map(this.queues.map(({name}) => [name, listClients(name)?.length ?? 0]))})
  }

  /** Predicts the state after changes, including the bindings and auto-delete exchanges that the broker deletes. */
  withChanges(changes: VhostChanges): VhostState {
    const {declaredQueues = [], deletedQueues = []} = changes
    const {current = this.facts.rules} = this.facts.rules
    const rules = changes.rules ? {...changes.rules, current} : this.facts.rules
    const queues = new Map(this.facts.queues)
    const volumes = new Map(this.facts.volumes)
    const consumers = new Map(this.facts.consumers)
    for (const name of deletedQueues) queues.set(name, undefined)
    for (const {name, type, durable, auto_delete, arguments: args} of declaredQueues) {
      queues.set(name, {name, type, durable, auto_delete, arguments: args})
      volumes.set(name, emptyVolume)
      consumers.set(name, 0)
    }
    const topology = this.facts.topology && this.#predictTopology(changes, rules)
    const next = this.withFacts({rules, queues, volumes, consumers, topology, definitions: undefined})
    next.#origin = this
    return next
  }

  #predictTopology(changes: VhostChanges, rules: PolicyRules): VhostFacts['topology'] {
    const {exchanges = this.topology.exchanges, bindings = this.topology.bindings} = changes
    const deleted = {queue: new Set(changes.deletedQueues), exchange: new Set<string>()}
    for (const {name} of this.topology.exchanges) deleted.exchange.add(name)
    for (const {name} of exchanges) deleted.exchange.delete(name)
    const withPolicy = (exchange: Topology['exchanges'][number]) => {
      const target = {exchange: exchange.name, reported: exchange.possiblePolicies ? {} : exchange}
      const resolve = (each: PolicyRules) =>
        resolvePossiblePolicies(target, {...each, operatorPolicies: []}).map(({policy}) => policy)
      const [before, after] = [resolve(this.facts.rules), resolve(rules)]
      const serialize = (policies: typeof after) => toCanonicalJson(policies.map((policy) => policy ?? null))
      if (exchange.policy && serialize(before) === serialize(after)) return exchange
      // If several policies may apply, the worst case is that the exchange gets another one.
      const others = after.filter((policy) => policy?.name !== (exchange.policy ?? undefined))
      const possiblePolicies = after.map((policy) => policy?.name ?? null)
      return {...exchange, policy: [...others, ...after][0]?.name ?? null, possiblePolicies}
    }
    const kept = bindings.filter(
      (each) => !deleted.exchange.has(each.source) && !deleted[each.destination_type].has(each.destination),
    )
    const unbound = new Set(this.topology.bindings.map(({source}) => source))
    for (const {source} of kept) unbound.delete(source)
    const remaining = exchanges.filter((each) => !(each.auto_delete && unbound.has(each.name)))
    if (remaining.length < exchanges.length) return this.#predictTopology({...changes, exchanges: remaining}, rules)
    const predicted = changes.rules || changes.exchanges ? exchanges.map(withPolicy) : exchanges
    return {...this.topology, exchanges: predicted, bindings: kept}
  }

  #throwNotLoaded(subject: string): never {
    throw new NotLoaded(`not loaded from vhost '${this.facts.vhost}': ${subject}`)
  }
}
