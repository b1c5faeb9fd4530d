import {groupBy} from '../../lib/text.js'
import type {HttpClient} from '../http/client.js'
import * as bindings from './bindings.js'
import * as exchanges from './exchanges.js'
import {listWithHiddenBindings} from './unavailable_queues.js'

type Binding = Pick<bindings.Binding, 'source' | 'destination' | 'destination_type' | 'routing_key'>

/** Types of exchanges that send each message to all that are bound, and those that choose one of them. */
const toAll = ['fanout', 'x-recent-history']
const toOne = ['x-consistent-hash', 'x-modulus-hash', 'x-random', 'x-local-random']

/** The exchanges and bindings of a virtual host, to find out where messages may go. */
export class Routing {
  readonly #types: ReadonlyMap<string, string>
  readonly #bindings: ReadonlyMap<string, Binding[]>

  /** @param hidden the queues whose bindings are unknown, so that any exchange may lead to them */
  constructor(
    types: readonly Pick<exchanges.Exchange, 'name' | 'type'>[],
    all: readonly Binding[],
    readonly hidden: readonly string[] = [],
  ) {
    this.#types = new Map(types.map(({name, type}) => [name, type]))
    this.#bindings = groupBy(all, ({source}) => source)
  }

  static async read(client: HttpClient, vhost: string): Promise<Routing> {
    const [types, all, hidden] = await Promise.all([
      exchanges.list(client, vhost, ['name', 'type']),
      bindings.listDeclared(client, vhost, ['source', 'destination', 'destination_type', 'routing_key']),
      listWithHiddenBindings(client, vhost),
    ])
    return new Routing(
      types,
      all,
      hidden.map(({name}) => name),
    )
  }

  /** Whether every message that comes to an exchange also comes to a queue. */
  passesAll(exchange: string, passed: readonly string[] = []): boolean {
    const all = this.#bindings.get(exchange) ?? []
    const reaches = ({destination, destination_type: type}: Binding) =>
      type === 'queue' || (!passed.includes(destination) && this.passesAll(destination, [...passed, exchange]))
    const type = this.#types.get(exchange) ?? ''
    return toAll.includes(type) ? all.some(reaches) : toOne.includes(type) && all.length > 0 && all.every(reaches)
  }

  /**
   * The queues that an exchange may send messages to.
   * @param key of the messages; any if it is missing
   */
  queuesBehind(exchange: string, key?: string): Set<string> {
    if (exchange === '') return new Set(key === undefined ? [] : [key])
    const found = new Set(this.hidden)
    const passed = new Set([exchange])
    // A set is read to its end, also while it grows.
    for (const each of passed)
      for (const {destination, destination_type: type, routing_key: pattern} of this.#bindings.get(each) ?? []) {
        if (!mayMatch(this.#types.get(each), pattern, key)) continue
        if (type === 'queue') found.add(destination)
        else passed.add(destination)
      }
    return found
  }
}

function mayMatch(type: string | undefined, pattern: string, key: string | undefined): boolean {
  if (key === undefined) return true
  if (type === 'direct') return pattern === key
  return type !== 'topic' || matchesTopic(pattern.split('.'), key.split('.'))
}

/** `*` stands for one word, `#` for any number of them. */
function matchesTopic([first, ...others]: readonly string[], words: readonly string[]): boolean {
  if (first === undefined) return words.length === 0
  if (first === '#')
    return matchesTopic(others, words) || (words.length > 0 && matchesTopic([first, ...others], words.slice(1)))
  return words.length > 0 && (first === '*' || first === words[0]) && matchesTopic(others, words.slice(1))
}
