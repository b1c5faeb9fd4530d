import * as bindings from '../../../client/api/bindings/index.ts'
import * as channels from '../../../client/api/channels.ts'
import * as exchanges from '../../../client/api/exchanges/index.ts'
import {listInVhost} from '../../../client/api/policies/index.ts'
import * as queues from '../../../client/api/queues/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {ignoreError, ToolError} from '../../../lib/errors.ts'
import {Routing} from '../../../model/routing.ts'

/** The exchange and routing keys that a tap queue is bound with to receive copies of messages. */
export interface TraceSource {
  exchange: string
  keys: readonly string[]
  /** Set if the tap can or may have only the keys of the other bindings. Only the firehose has the other messages. */
  missesOtherKeys?: true
}

/** The exchange to which the firehose copies messages while tracing is on. */
export const traceExchange = 'amq.rabbitmq.trace'

interface TraceFilter {
  /** The exchange whose publishes are traced, or '' for all exchanges. */
  published?: string | undefined
  /** The queue whose deliveries are traced, or '' for all queues. */
  delivered?: string | undefined
}

/**
 * Converts a filter to bindings on the firehose exchange. An empty filter selects all events.
 *
 * @see https://www.rabbitmq.com/docs/firehose
 */
export function toFirehoseSource({published, delivered}: TraceFilter): TraceSource {
  if (published === undefined && delivered === undefined) return {exchange: traceExchange, keys: ['#']}
  const keysFor = (event: string, name: string | undefined) =>
    name === undefined ? [] : [`${event}.${name === '' ? '#' : name === 'amq.default' ? '' : name}`]
  return {exchange: traceExchange, keys: [...keysFor('publish', published), ...keysFor('deliver', delivered)]}
}

/**
 * Checks the values of --published and --delivered.
 *
 * @throws ToolError (65) if the exchange or the queue that the filter names does not exist
 */
export async function assertTraceTargetsExist(client: HttpClient, vhost: string, filter: TraceFilter): Promise<void> {
  const {published, delivered} = filter
  if (published && !(await exchanges.find(client, vhost, published))) throw exchangeNotFoundError(vhost, published)
  if (delivered && !(await queues.exists(client, vhost, delivered))) throw queues.notFoundError(vhost, delivered)
}

const exchangeNotFoundError = (vhost: string, name: string) =>
  new ToolError(`there is no exchange '${name}' in vhost '${vhost}'.`, 'dataError')

/** Other types distribute messages among their queues, so an extra queue would divert some of them. */
const tappableExchangeTypes = ['direct', 'fanout', 'topic', 'headers']

/**
 * Resolves `trace_tail --exchange` to the bindings of its tap. A direct exchange defaults to the keys of its bindings.
 *
 * @param spec `exchange` or `exchange:key`; both parts may contain colons
 * @param mayTrace whether the firehose can supply the unroutable messages, so that the tap need not match them
 * @throws ToolError (65) if the exchange does not exist, (69) if the queue cannot be bound to it, as when that would
 *   divert messages or cause an auto-delete exchange to be deleted
 */
export async function resolveExchangeSource(
  client: HttpClient,
  vhost: string,
  spec: string,
  mayTrace: boolean,
): Promise<TraceSource> {
  const {exchange, key} = await resolveExchangeSpec(client, vhost, spec)
  const {name, type} = exchange
  if (name === '') throw untappableError(name, 'no queue can be bound to the default exchange')
  if (!tappableExchangeTypes.includes(type))
    throw untappableError(name, `exchange '${name}' of type ${type} would divert messages from its other queues`)
  const policies = exchange.policy ? await listInVhost(client, 'policies', vhost) : []
  // The tap would match otherwise unroutable messages, which would then not reach the alternate exchange.
  if (new Routing({exchanges: [exchange], bindings: [], policies}).findAlternateExchange(name) !== undefined)
    throw untappableError(name, `exchange '${name}' has an alternate exchange, which would miss messages`)
  // The broker deletes an auto-delete exchange with its last binding, which would be that of the tap.
  if (exchange.auto_delete === true && (await fetchBindingKeys(client, vhost, name)).size === 0)
    throw untappableError(
      name,
      `exchange '${name}' is auto-delete and has no bindings, so following it would delete it`,
    )
  return key === undefined ? chooseKeys(client, {vhost, name, type}, mayTrace) : {exchange: name, keys: [key]}
}

const untappableError = (name: string, reason: string) =>
  new ToolError(`${reason}: use --published ${name || 'amq.default'}, which needs tracing.`, 'unavailable')

async function chooseKeys(
  client: HttpClient,
  {vhost, name, type}: Record<'vhost' | 'name' | 'type', string>,
  mayTrace: boolean,
): Promise<TraceSource> {
  const keys = await fetchBindingKeys(client, vhost, name)
  const wholeExchange = {exchange: name, keys: ['#']}
  if (type === 'fanout' ? keys.size > 0 : type === 'topic' && keys.has('#')) return wholeExchange
  const boundKeys = {exchange: name, keys: [...keys], missesOtherKeys: true} as const
  if (type === 'direct' || (mayTrace && type !== 'headers')) return boundKeys
  if (!(await hasReturnedMessages(client, vhost))) return wholeExchange
  if (type !== 'headers') return boundKeys
  throw untappableError(name, `exchange '${name}' would no longer return unroutable messages to their publishers`)
}

/** Whether a connected publisher sets `mandatory` and has had a message returned. A tap that matched it would prevent that. */
async function hasReturnedMessages(client: HttpClient, vhost: string): Promise<boolean> {
  const listed = await channels
    .list(client, ['name', 'message_stats.return_unroutable'], vhost)
    .catch(ignoreError(ToolError))
  return listed?.some(({message_stats: stats}) => stats?.return_unroutable) === true
}

async function fetchBindingKeys(client: HttpClient, vhost: string, exchange: string): Promise<Set<string>> {
  return new Set((await bindings.listBySource(client, vhost, exchange)).map(({routing_key: key}) => key))
}

async function resolveExchangeSpec(client: HttpClient, vhost: string, spec: string) {
  for (let index = spec.length; index >= 0; index = index === 0 ? -1 : spec.lastIndexOf(':', index - 1)) {
    const exchange = await exchanges.find(client, vhost, spec.slice(0, index))
    if (exchange) return {exchange, key: index === spec.length ? undefined : spec.slice(index + 1)}
  }
  throw exchangeNotFoundError(vhost, spec)
}
