import {compareBytes} from '../lib/byte_order.ts'
import {groupBy} from '../lib/collections.ts'
import {type JsonObject, toCanonicalJson} from '../lib/json.ts'
import {
  type Certainty,
  createTopicBudget,
  type Messages,
  matchBinding,
  singleTargetTypes,
  toBoundMessages,
} from './binding_match.ts'
import {findLastingExchanges} from './lasting_exchanges.ts'
import type {NamedPolicy} from './policy.ts'
import {TopicTrie} from './topics.ts'
import type * as topology from './topology.ts'

type Binding = Omit<topology.Binding, 'properties_key'>
type Exchange = Pick<topology.Exchange, 'name' | 'type' | 'arguments' | 'policy'> &
  Partial<topology.Exchange> & {
    /** If `policy` is predicted, the names of all that may apply. `null` stands for none. */
    possiblePolicies?: readonly (string | null)[]
  }

/** The fields of a binding that `Routing` reads. */
export const bindingFields = ['source', 'destination', 'destination_type', 'routing_key', 'arguments']

/** The objects of one virtual host that decide where messages go. */
export interface Topology {
  exchanges: readonly Exchange[]
  /** The bindings, without the implicit bindings of the default exchange. */
  bindings: readonly Binding[]
  policies: readonly Pick<NamedPolicy, 'name' | 'definition'>[]
  /** The queues whose bindings the broker does not list, as while their node is down. They may be bound to any exchange. */
  queuesWithUnknownBindings?: readonly string[]
  /**
   * The exchange names that were looked up on the broker, whether or not they exist. Routing through any other exchange
   * throws NotLoaded. Absent if all exchanges were fetched.
   */
  loadedExchanges?: ReadonlySet<string>
}

/** Thrown when code asks for a part of a virtual host that has not been loaded. */
export class NotLoaded extends Error {}

/** A step from an exchange to a queue or another exchange, with the steps that follow. */
export interface Route {
  kind: 'queue' | 'exchange'
  name: string
  via: 'binding' | 'alternate-exchange'
  /** Absent for an alternate exchange, and for one of `queuesWithUnknownBindings`. */
  binding?: Pick<Binding, 'routing_key' | 'arguments'> | undefined
  /** For a step to an alternate exchange, the name of the policy that sets that exchange, if a policy does. */
  policy?: string | undefined
  /** Whether every traced message that reaches the previous exchange takes this step. */
  isCertain: boolean
  /** The type of the destination exchange. */
  type?: string
  routes?: Route[]
  /**
   * Why the trace stops at this destination exchange: the messages have already passed it (`cycle`), an earlier branch shows
   * it (`repeated`), or it does not exist (`missing`).
   */
  end?: 'cycle' | 'repeated' | 'missing'
}

/** One routing step: the queues and exchanges to which one exchange may pass a given set of messages. */
interface Hop {
  /** The destinations of the bindings that possibly or certainly match. */
  targets: {name: string; isQueue: boolean; isCertain: boolean; binding?: Route['binding']}[]
  /** Whether each message matches at least one binding. */
  isAlwaysMatched: boolean
  /** The alternate exchange; `undefined` if there is none, or if every message matches a binding. */
  alternate: string | undefined
  /** Whether unmatched messages may go to an unknown alternate exchange, set by a policy that the user cannot see. */
  hasUnknownPolicy: boolean
}

const bindingKeys = new WeakMap<JsonObject, string>()

/** Returns a key that identifies a binding within its virtual host. */
export const toBindingKey = (binding: JsonObject) =>
  bindingKeys.getOrInsertComputed(binding, () => toCanonicalJson(bindingFields.map((field) => binding[field] ?? null)))

/** With more bindings on a direct or topic exchange, searching a trie is cheaper than comparing each. */
const maxUnindexedBindings = 4

/** A cached result takes about a kilobyte, and there may be one for every binding. */
const maxCachedRoutes = 500

/**
 * The routing model of a virtual host. It follows bindings, also between exchanges, and alternate exchanges. It does not
 * know which queues exist, so the default exchange routes to any name.
 *
 * @see https://www.rabbitmq.com/docs/e2e
 * @see https://www.rabbitmq.com/docs/ae
 */
export class Routing {
  readonly queuesWithUnknownBindings: readonly string[]
  /** Their bindings are ignored when the routing keys in a queue are inferred. */
  readonly lastingExchanges: ReadonlySet<string>
  readonly #exchanges: ReadonlyMap<string, Exchange>
  readonly #policies: ReadonlyMap<string, NamedPolicy['definition']>
  readonly #bySource: ReadonlyMap<string, Binding[]>
  readonly #tries = new Map<string, TopicTrie<Binding>>()
  readonly #byQueue: ReadonlyMap<string, Binding[]>
  readonly #loadedExchanges: ReadonlySet<string> | undefined
  readonly #hops = new Map<string, Map<string, Hop>>()
  /** Caches where each exchange may route a message with an arbitrary key and headers. */
  readonly #generalHops = new Map<string, Hop>()
  readonly #queuesByHops = new WeakMap<Map<string, Hop>, Set<string>>()
  readonly #lostBindings = new Map<Routing, Map<string, Binding[]>>()
  readonly #topicBudget = createTopicBudget()

  constructor(topology: Topology) {
    this.queuesWithUnknownBindings = topology.queuesWithUnknownBindings ?? []
    this.#loadedExchanges = topology.loadedExchanges
    this.#exchanges = new Map(topology.exchanges.map((exchange) => [exchange.name, exchange]))
    this.#policies = new Map(topology.policies.map(({name, definition}) => [name, definition]))
    this.#bySource = groupBy(topology.bindings, ({source}) => source)
    this.lastingExchanges = findLastingExchanges(topology)
    const queueBindings = topology.bindings.filter(
      ({source, destination_type: type}) => type === 'queue' && !this.lastingExchanges.has(source),
    )
    this.#byQueue = groupBy(queueBindings, ({destination}) => destination)
  }

  /** Returns an exchange by name, or `undefined` if it does not exist. */
  findExchange(name: string): Exchange | undefined {
    if (this.#loadedExchanges?.has(name) === false) throw new NotLoaded(`not loaded: exchange '${name}'`)
    return this.#exchanges.get(name)
  }

  /** Returns the alternate exchange of an exchange, from its arguments or else its policy. */
  findAlternateExchange(name: string, policy = this.findExchange(name)?.policy): string | undefined {
    const args = this.findExchange(name)?.arguments
    return (args?.['alternate-exchange'] ?? this.#policies.get(policy ?? '')?.['alternate-exchange'])?.toString()
  }

  /** Whether all routes from `exchange` are the same in `other`. Bindings are compared by reference. */
  hasRoutesOf(other: Routing, exchange: string): boolean {
    const isSame = (name: string) =>
      this.findExchange(name)?.type === other.findExchange(name)?.type &&
      this.findAlternateExchange(name) === other.findAlternateExchange(name) &&
      this.#hasBindingsOf(other, name)
    return [this, other].every((routing) => routing.findReachableExchanges(exchange).every(isSame))
  }

  /** Lists the bindings that are reachable from `exchange` here, but not from `otherExchange` in `other`. */
  listLostBindings(exchange: string, other: Routing, otherExchange: string): readonly Binding[] {
    const cache = this.#lostBindings.getOrInsertComputed(other, () => new Map())
    return cache.getOrInsertComputed(JSON.stringify([exchange, otherExchange]), () => {
      const reached = new Set(other.findReachableExchanges(otherExchange))
      return this.findReachableExchanges(exchange).flatMap((source) => {
        const bindings = this.#bySource.get(source) ?? []
        if (!reached.has(source)) return bindings
        if (this.#hasBindingsOf(other, source)) return []
        const remaining = new Set(other.#bySource.get(source)?.map(toBindingKey))
        return bindings.filter((binding) => !remaining.has(toBindingKey(binding)))
      })
    })
  }

  /** Returns the queues that messages may reach. Empty for the default exchange if `messages` has no routing key. */
  findReachableQueues(exchange: string, messages: Messages = {}): ReadonlySet<string> {
    const hops = this.#follow(exchange, messages)
    return this.#queuesByHops.getOrInsertComputed(hops, () => {
      const names = new Set<string>()
      for (const {targets} of hops.values()) for (const {name, isQueue} of targets) if (isQueue) names.add(name)
      return names
    })
  }

  /** Returns the queues to which a single chain of bindings or alternate exchanges carries all of `messages`. */
  findCertainQueues(exchange: string, messages: Messages = {}): Set<string> {
    const hops = this.#follow(exchange, messages)
    const reached = {exchange: new Set([exchange]), queue: new Set<string>()}
    for (const source of reached.exchange)
      for (const {kind, name, isCertain} of this.#listSteps(source, hops.get(source)))
        if (isCertain) reached[kind].add(name)
    return reached.queue
  }

  /** Returns the tree of routes that messages may take. Like the broker, it follows each exchange only once. */
  trace(exchange: string, messages: Messages = {}): Route[] {
    const hops = this.#follow(exchange, messages)
    const visited = new Set([exchange])
    const expand = (source: string, ancestors: readonly string[]): Route[] =>
      this.#listSteps(source, hops.get(source)).map((step) => {
        if (step.kind === 'queue') return step
        const {name} = step
        const type = this.#exchanges.get(name)?.type
        if (type === undefined) return {...step, end: 'missing'}
        if (visited.has(name)) return {...step, type, end: ancestors.includes(name) ? 'cycle' : 'repeated'}
        visited.add(name)
        return {...step, type, routes: expand(name, [...ancestors, name])}
      })
    return expand(exchange, [exchange])
  }

  /** Whether messages published to `exchange` may reach the exchange `source`, and match a new binding there with `key`. */
  mayMatchNewBinding(exchange: string, messages: Messages, source: string, key: string): boolean {
    const type = this.#exchanges.get(source)?.type
    if (type === undefined || !this.#follow(exchange, messages).has(source)) return false
    return matchBinding(type, {routing_key: key, arguments: {}}, messages) !== 'never'
  }

  /**
   * Returns whether messages reach any queue that `counts`. `certainly` means that each reaches at least one, though
   * not necessarily the same one.
   */
  reachesQueue(exchange: string, messages: Messages = {}, counts: (queue: string) => boolean = () => true): Certainty {
    if (exchange === '' && messages.routingKey === undefined) return 'possibly'
    const hops = this.#follow(exchange, messages)
    if (deliversAll(exchange, hops, counts)) return 'certainly'
    const mayDeliver = (hop: Hop) =>
      hop.hasUnknownPolicy || hop.targets.some(({name, isQueue}) => isQueue && counts(name))
    return [...hops.values()].some(mayDeliver) ? 'possibly' : 'never'
  }

  /** Whether the destinations of a message may depend on the message, such as on its routing key or headers. */
  dependsOnKey(exchange: string): boolean {
    const hops = [...this.#follow(exchange, {}).values()]
    return exchange === '' || hops.some(({targets}) => targets.some(({isCertain}) => !isCertain))
  }

  /** Returns the names of the exchanges that messages published to an exchange may pass, including that one. */
  findReachableExchanges(exchange: string): string[] {
    return [...this.#follow(exchange, {}).keys()]
  }

  /**
   * Infers the routing keys of a queue's messages from its bindings, ignoring the default and lasting exchanges. The
   * result may be too broad, because exchange-to-exchange bindings upstream are not considered.
   */
  listBoundMessages(queue: string): Messages[] {
    if (this.#loadedExchanges) throw new NotLoaded(`not loaded: the bindings of queue '${queue}'`)
    if (this.queuesWithUnknownBindings.includes(queue)) return [{}]
    return (this.#byQueue.get(queue) ?? []).map(({source, routing_key: key}) =>
      toBoundMessages(this.#exchanges.get(source)?.type, key),
    )
  }

  #hasBindingsOf(other: Routing, source: string): boolean {
    const own = this.#bySource.get(source) ?? []
    const others = other.#bySource.get(source) ?? []
    return own.length === others.length && own.every((binding, index) => binding === others[index])
  }

  #listSteps(source: string, hop: Hop | undefined): Route[] {
    if (!hop) return []
    const steps = hop.targets
      .map(({isQueue, ...target}): Route => ({...target, kind: isQueue ? 'queue' : 'exchange', via: 'binding'}))
      .sort((a, b) => compareBytes(a.name, b.name))
    if (hop.alternate === undefined) return steps
    const {arguments: args, policy} = this.#exchanges.get(source) as Exchange
    const alternate: Route = {
      kind: 'exchange',
      name: hop.alternate,
      via: 'alternate-exchange',
      policy: 'alternate-exchange' in args ? undefined : String(policy),
      isCertain: steps.length === 0,
    }
    return [...steps, alternate]
  }

  /** Returns the hop of each exchange that the messages may pass, by exchange name. */
  #follow(exchange: string, messages: Messages): Map<string, Hop> {
    const {routingKey = null, keyPattern = null, headers = null} = messages
    const key = JSON.stringify([exchange, routingKey, keyPattern, headers && toCanonicalJson(headers)])
    if (this.#hops.size >= maxCachedRoutes) this.#hops.clear()
    return this.#hops.getOrInsertComputed(key, () => this.#findHops(exchange, messages))
  }

  #findHops(exchange: string, messages: Messages): Map<string, Hop> {
    if (exchange === '') return new Map([[exchange, toDefaultHop(messages)]])
    const hops = new Map<string, Hop>()
    const isAnyMessage = Object.values(messages).every((value) => value === undefined)
    const reached = new Set([exchange])
    // Iterating over a Set also visits the elements added during the iteration.
    for (const name of reached) {
      const source = this.findExchange(name)
      if (!source) continue
      const findHop = () => this.#findHop(source, messages)
      const hop = isAnyMessage ? this.#generalHops.getOrInsertComputed(name, findHop) : findHop()
      hops.set(name, hop)
      for (const target of hop.targets) if (!target.isQueue) reached.add(target.name)
      if (hop.alternate !== undefined) reached.add(hop.alternate)
    }
    return hops
  }

  #getTrie(exchange: string): TopicTrie<Binding> {
    return this.#tries.getOrInsertComputed(exchange, () => {
      const trie = new TopicTrie<Binding>()
      for (const binding of this.#bySource.get(exchange) ?? []) trie.add(binding.routing_key, binding)
      return trie
    })
  }

  #findHop({name, type, policy}: Exchange, messages: Messages): Hop {
    const key = messages.routingKey ?? messages.keyPattern
    const isKeyed = (type === 'direct' || type === 'topic') && key !== undefined
    const bindings = this.#bySource.get(name) ?? []
    const candidates =
      isKeyed && bindings.length > maxUnindexedBindings ? this.#getTrie(name).findCandidates(key) : bindings
    const targets: Hop['targets'] = []
    for (const binding of candidates) {
      const match = matchBinding(type, binding, messages, this.#topicBudget)
      const isQueue = binding.destination_type === 'queue'
      if (match !== 'never')
        targets.push({name: binding.destination, isQueue, binding, isCertain: match === 'certainly'})
    }
    const isAlwaysMatched = targets.some(({isCertain}) => isCertain || singleTargetTypes.includes(type))
    const definition = policy ? this.#policies.get(policy) : {}
    // A binding to another exchange counts as a match even if that exchange drops the message.
    const alternate = isAlwaysMatched ? undefined : this.findAlternateExchange(name)
    for (const queue of this.queuesWithUnknownBindings) targets.push({name: queue, isQueue: true, isCertain: false})
    return {
      targets,
      isAlwaysMatched,
      alternate,
      hasUnknownPolicy: !definition && !isAlwaysMatched && alternate === undefined,
    }
  }
}

/** Whether every message published to `exchange` is certain to reach a queue that `counts`. */
function deliversAll(exchange: string, hops: ReadonlyMap<string, Hop>, counts: (queue: string) => boolean): boolean {
  const first = hops.get(exchange)
  // The rest of the route cannot save a message that matches no binding here.
  if (!first?.isAlwaysMatched && first?.alternate === undefined) return false
  const safeExchanges = new Set<string | undefined>()
  const isSafe = ({name, isQueue}: Hop['targets'][number]) => (isQueue ? counts(name) : safeExchanges.has(name))
  const losesNothing = ({targets, isAlwaysMatched, alternate}: Hop) =>
    targets.some((target) => target.isCertain && isSafe(target)) ||
    (targets.every(isSafe) && (isAlwaysMatched || safeExchanges.has(alternate)))
  // Bindings can form cycles, so the set grows from the queues backwards until it is stable.
  const backwards = [...hops].reverse()
  for (let size = -1; size < safeExchanges.size;) {
    size = safeExchanges.size
    for (const [name, hop] of backwards) if (!safeExchanges.has(name) && losesNothing(hop)) safeExchanges.add(name)
  }
  return safeExchanges.has(exchange)
}

const toDefaultHop = ({routingKey}: Messages): Hop => ({
  targets:
    routingKey === undefined
      ? []
      : [{name: routingKey, isQueue: true, isCertain: true, binding: {routing_key: routingKey, arguments: {}}}],
  isAlwaysMatched: routingKey !== undefined,
  alternate: undefined,
  hasUnknownPolicy: false,
})
