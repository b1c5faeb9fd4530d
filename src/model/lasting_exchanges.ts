import {createHash} from 'node:crypto'
import {groupBy} from '../lib/collections.ts'
import type {Binding, Exchange} from './topology.ts'

// A consumer sees the exchange that a message was last published to, and may publish to it again, as Celery does to retry
// a task. rmqctl therefore delivers messages to a queue through its lasting exchange, which it does not delete.

/**
 * A lasting exchange is a fanout, so messages keep their routing keys and a `CC` header causes no copies. It is
 * auto-delete, so it disappears with the queue, and a shovel then fails instead of losing messages as unroutable.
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

/** Even at four bytes per character, the fallback name stays within AMQP's 255 bytes. */
const maxPrefixLength = 50

type BindingEnds = Pick<Binding, 'source' | 'destination' | 'destination_type'>

/** Exchanges of one virtual host, with their bindings. */
export interface ExchangeTopology {
  exchanges: readonly (Pick<Exchange, 'name' | 'type'> & Partial<Exchange>)[]
  bindings: readonly BindingEnds[]
}

/**
 * Lists the possible names of a queue's lasting exchange, best first: `QUEUE.rmqctl`, if the broker allows it, and
 * `QUEUE.HASH.rmqctl`. Both start like the queue's name, so that a permission for that prefix covers them.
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

/** Returns the names of the lasting exchanges, except those with a binding to or from anything but their queue. */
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
 * Returns a function that names a queue's lasting exchange. It prefers an existing one that routes nowhere else, then
 * an unused name, and returns `undefined` if other exchanges have taken all names.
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
