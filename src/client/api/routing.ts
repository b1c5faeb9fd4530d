import {groupBy} from '../../lib/collections.js'
import type {HttpClient} from '../http/client.js'
import * as bindings from './bindings.js'
import * as exchanges from './exchanges.js'
import {listWithUnknownBindings} from './unavailable_queues.js'

type Binding = Pick<bindings.Binding, 'source' | 'destination' | 'destination_type' | 'routing_key'>

/** Exchange types that route each message to every binding, and those that choose exactly one. */
const broadcastTypes = ['fanout', 'x-recent-history']
const singleTargetTypes = ['x-consistent-hash', 'x-modulus-hash', 'x-random', 'x-local-random']

/** The exchanges and bindings of a virtual host, for working out where messages may be routed. */
export class Routing {
  readonly #types: ReadonlyMap<string, string>
  readonly #bindings: ReadonlyMap<string, Binding[]>

  /** @param queuesWithUnknownBindings assumed to be reachable from every exchange */
  constructor(
    sources: readonly Pick<exchanges.Exchange, 'name' | 'type'>[],
    allBindings: readonly Binding[],
    readonly queuesWithUnknownBindings: readonly string[] = [],
  ) {
    this.#types = new Map(sources.map(({name, type}) => [name, type]))
    this.#bindings = groupBy(allBindings, ({source}) => source)
  }

  static async fetch(client: HttpClient, vhost: string): Promise<Routing> {
    const [sources, allBindings, downQueues] = await Promise.all([
      exchanges.list(client, vhost, ['name', 'type']),
      bindings.listDeclared(client, vhost, ['source', 'destination', 'destination_type', 'routing_key']),
      listWithUnknownBindings(client, vhost),
    ])
    const downNames = downQueues.map(({name}) => name)
    return new Routing(sources, allBindings, downNames)
  }

  /** Whether every message published to an exchange is routed to at least one queue. */
  routesEveryMessage(exchange: string, visited: readonly string[] = []): boolean {
    const outgoing = this.#bindings.get(exchange) ?? []
    const reachesQueue = ({destination, destination_type: type}: Binding) =>
      type === 'queue' ||
      (!visited.includes(destination) && this.routesEveryMessage(destination, [...visited, exchange]))
    const type = this.#types.get(exchange) ?? ''
    return broadcastTypes.includes(type)
      ? outgoing.some(reachesQueue)
      : singleTargetTypes.includes(type) && outgoing.length > 0 && outgoing.every(reachesQueue)
  }

  /**
   * Returns the names of the queues that an exchange may route messages to.
   *
   * @param routingKey defaults to any routing key
   */
  findReachableQueues(exchange: string, routingKey?: string): Set<string> {
    if (exchange === '') return new Set(routingKey === undefined ? [] : [routingKey])
    const queues = new Set(this.queuesWithUnknownBindings)
    const visited = new Set([exchange])
    // Iterating over a Set also visits the elements added during the iteration.
    for (const source of visited)
      for (const {destination, destination_type: type, routing_key: pattern} of this.#bindings.get(source) ?? []) {
        if (!mayMatch(this.#types.get(source), pattern, routingKey)) continue
        if (type === 'queue') queues.add(destination)
        else visited.add(destination)
      }
    return queues
  }
}

function mayMatch(type: string | undefined, pattern: string, routingKey: string | undefined): boolean {
  if (routingKey === undefined) return true
  if (type === 'direct') return pattern === routingKey
  return type !== 'topic' || matchesTopic(pattern.split('.'), routingKey.split('.'))
}

/** `*` matches exactly one word, and `#` zero or more. */
function matchesTopic([first, ...remaining]: readonly string[], words: readonly string[]): boolean {
  if (first === undefined) return words.length === 0
  if (first === '#')
    return matchesTopic(remaining, words) || (words.length > 0 && matchesTopic([first, ...remaining], words.slice(1)))
  return words.length > 0 && (first === '*' || first === words[0]) && matchesTopic(remaining, words.slice(1))
}
