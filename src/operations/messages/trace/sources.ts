import * as bindings from '../../../client/api/bindings.js'
import * as exchanges from '../../../client/api/exchanges.js'
import * as queues from '../../../client/api/queues.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'

/** What a queue is bound to so that it gets copies. */
export interface Source {
  exchange: string
  keys: readonly string[]
}

/** The broker copies messages to this exchange while tracing is on. */
export const traceExchange = 'amq.rabbitmq.trace'

interface Wanted {
  /** An exchange; an empty text means all. */
  published?: string | undefined
  /** A queue; an empty text means all. */
  delivered?: string | undefined
}

/** Chooses among the copies that tracing makes. Without a choice all are taken. */
export function tracedSource({published, delivered}: Wanted): Source {
  if (published === undefined && delivered === undefined) return {exchange: traceExchange, keys: ['#']}
  const key = (event: string, name: string | undefined) =>
    name === undefined ? [] : [`${event}.${name === '' ? '#' : name === 'amq.default' ? '' : name}`]
  return {exchange: traceExchange, keys: [...key('publish', published), ...key('deliver', delivered)]}
}

/** @throws ToolError (65) for an exchange or a queue that does not exist */
export async function expectTraceable(
  client: HttpClient,
  vhost: string,
  {published, delivered}: Wanted,
): Promise<void> {
  if (published && !(await exchanges.find(client, vhost, published))) throw noExchange(vhost, published)
  if (delivered && !(await queues.exists(client, vhost, delivered))) throw queues.missing(vhost, delivered)
}

const noExchange = (vhost: string, name: string) =>
  new ToolError(`there is no exchange '${name}' in vhost '${vhost}'.`, 'dataError')

/** Other types share messages out among their queues, so that one more queue would take some away. */
const copying = ['direct', 'fanout', 'topic', 'headers']

/**
 * Finds an exchange and the keys to bind a queue with.
 *
 * @param text the exchange, and after a colon the routing key; both may contain colons themselves
 * @throws ToolError (65) if the exchange does not exist, (69) if another queue would change what happens to messages
 * or delete the exchange
 */
export async function exchangeSource(client: HttpClient, vhost: string, text: string): Promise<Source> {
  const {exchange, key} = await splitExchange(client, vhost, text)
  const {name, type} = exchange
  const refuse = (why: string) =>
    new ToolError(`${why}: use --published ${name || 'amq.default'}, which needs tracing.`, 'unavailable')
  if (name === '') throw refuse('no queue can be bound to the default exchange')
  if (!copying.includes(type)) throw refuse(`exchange '${name}' of type ${type} would give messages to one queue less`)
  // Messages that nobody else takes would no longer go there.
  if ((await exchanges.alternateOf(client, vhost, exchange)) !== undefined)
    throw refuse(`exchange '${name}' has an alternate exchange, which would miss messages`)
  // The broker deletes such an exchange with its last binding, which would be that of the tap.
  if (exchange.auto_delete === true && (await listKeys(client, vhost, name)).size === 0)
    throw refuse(`exchange '${name}' is auto-delete and has no bindings, so following it would delete it`)
  if (key !== undefined) return {exchange: name, keys: [key]}
  if (type !== 'direct') return {exchange: name, keys: ['#']}
  const keys = await listKeys(client, vhost, name)
  if (keys.size === 0)
    throw new ToolError(
      `exchange '${name}' has no bindings: say which key to follow, as in ${name}:KEY.`,
      'unavailable',
    )
  return {exchange: name, keys: [...keys]}
}

/** The routing keys of the bindings whose source is an exchange. */
async function listKeys(client: HttpClient, vhost: string, exchange: string): Promise<Set<string>> {
  const all = await bindings.list(client, vhost, ['source', 'destination', 'routing_key'])
  return new Set(all.filter(({source}) => source === exchange).map(({routing_key: key}) => key))
}

async function splitExchange(client: HttpClient, vhost: string, text: string) {
  for (let at = text.length; at >= 0; at = at === 0 ? -1 : text.lastIndexOf(':', at - 1)) {
    const exchange = await exchanges.find(client, vhost, text.slice(0, at))
    if (exchange) return {exchange, key: at === text.length ? undefined : text.slice(at + 1)}
  }
  throw noExchange(vhost, text)
}
