import {createHash} from 'node:crypto'
import {groupBy} from '../lib/collections.js'
import type {Binding, Exchange} from './topology.js'

// A consumer sees the exchange that a message was last published to, and may publish to it again, as Celery does to retry
// a task. rmqctl therefore delivers messages to a queue through its lasting exchange, which it does not delete.

/**
 * The properties of the exchange `QUEUE.rmqctl`, through which rmqctl delivers messages to one queue. It is a fanout
 * exchange, so messages can keep their routing keys and a `CC` header causes no copies. It is auto-delete, so it disappears
 * with the queue. A shovel that publishes to it then fails, instead of losing messages as unroutable.
 */
export const lastingExchangeProperties = {
  type: 'fanout',
  durable: true,
  auto_delete: true,
  internal: false,
  arguments: {},
}

export const lastingSuffix = '.rmqctl'

const maxNameBytes = 255

/**
 * How many characters of a queue's name go into the fallback exchange name `QUEUE.HASH.rmqctl`. Even at four bytes per
 * character, the whole name stays within AMQP's 255 bytes.
 */
const maxPrefixLength = 50

type BindingEnds = Pick<Binding, 'source' | 'destination' | 'destination_type'>

/** Exchanges of one virtual host, with their bindings. */
export interface ExchangeTopology {
  exchanges: readonly (Pick<Exchange, 'name' | 'type'> & Partial<Exchange>)[]
  bindings: readonly BindingEnds[]
}

/**
 * Lists the possible names of the exchange through which rmqctl delivers messages to `queue`, best first:
 * `QUEUE.rmqctl`, unless the broker would reject that name, and `QUEUE.HASH.rmqctl`, which shortens a long queue name.
 * Both start like the queue's name, so that a permission for that prefix covers them. The reserved prefix `amq.`
 * becomes `amq-`.
 */
export function listLastingNames(queue: string): [string, ...string[]] {
  const preferred = `${queue}${lastingSuffix}`
  const prefix = [...queue].slice(0, maxPrefixLength).join('')
  const hash = createHash('sha256').update(queue).digest('hex').slice(0, 16)
  const fallback = `${prefix}.${hash}${lastingSuffix}`.replace(/^amq\./, 'amq-')
  const isAllowed = Buffer.byteLength(preferred) <= maxNameBytes && !preferred.startsWith('amq.')
  return isAllowed ? [preferred, fallback] : [fallback]
}

const hasLastingProperties = (exchange: ExchangeTopology['exchanges'][number]): boolean =>
  exchange.type === 'fanout' && exchange.auto_delete === true && exchange.durable !== false && !exchange.internal

/**
 * Returns the names of the `QUEUE.rmqctl` exchanges, which rmqctl declares to deliver messages to a single queue. An
 * exchange that has a binding to or from anything other than that queue is left out.
 */
export function findLastingExchanges({exchanges, bindings}: ExchangeTopology): Set<string> {
  const candidates = exchanges.filter((each) => each.name.endsWith(lastingSuffix) && hasLastingProperties(each))
  const names = new Set(candidates.map(({name}) => name))
  for (const {source, destination, destination_type: type} of bindings) {
    if (type === 'exchange') names.delete(destination)
    if (names.has(source) && (type !== 'queue' || !listLastingNames(destination).includes(source))) names.delete(source)
  }
  return names
}

/**
 * Returns a function that maps a queue to the exchange through which rmqctl delivers to it: `orders` to
 * `orders.rmqctl`, for example. Among the names from `listLastingNames`, it prefers an existing rmqctl exchange that
 * routes nowhere else, and then an unused name. It returns `undefined` if other exchanges have taken all the names.
 */
export function createLastingChooser({exchanges, bindings}: ExchangeTopology): (queue: string) => string | undefined {
  const exchangesByName = new Map(exchanges.map((exchange) => [exchange.name, exchange]))
  const bindingsBySource = groupBy(bindings, ({source}) => source)
  return (queue) => {
    const leadsToQueue = (binding: BindingEnds) => binding.destination_type === 'queue' && binding.destination === queue
    const isReusable = (name: string) => {
      const exchange = exchangesByName.get(name)
      return exchange && hasLastingProperties(exchange) && (bindingsBySource.get(name) ?? []).every(leadsToQueue)
    }
    const names = listLastingNames(queue)
    return names.find(isReusable) ?? names.find((name) => !exchangesByName.has(name))
  }
}
