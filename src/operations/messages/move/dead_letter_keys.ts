import {fetchRouting} from '../../../client/api/bindings/topology.ts'
import * as queues from '../../../client/api/queues/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {InvalidName, ignoreError} from '../../../lib/errors.ts'
import {shellQuote} from '../../../lib/shell_quote.ts'
import {type Messages, toBoundMessages} from '../../../model/binding_match.ts'
import type {Route} from '../../../model/routing.ts'
import type {VhostState} from '../../../model/vhost_state.ts'
import {dataLossError} from './errors.ts'
import {type HeaderFilter, selectMessages} from './header_filter.ts'
import type {FindLoss} from './lookahead.ts'
import type {MoveRequest} from './request.ts'
import {refuseUnread, type Sample} from './sample.ts'

/** A queue's dead-letter exchange, which may route or drop a dead letter depending on its routing key. */
export interface DeadLetterKeys {
  queue: string
  exchange: string
  isRouted: (routingKey: string) => Promise<boolean>
  /** Lists those of `keys`, and of the keys and patterns of the bindings on the route, that are certain to be routed. */
  listRouted: (keys: readonly string[]) => Promise<Messages[]>
  /**
   * Whether a named dead-letter exchange routes the name of `queue`, which then probably expects messages from the
   * default exchange.
   */
  isKeyedByName: boolean
}

/**
 * A `KeyRoute` repeats each binding, and the default exchange has one for every queue. So beyond this number, it gets only the
 * keys of the sample, and the messages with other keys wait for the next move.
 */
const maxRepeatedBindings = 500

const toCandidates = (keys: readonly string[], bound: readonly Messages[]): Messages[] => [
  ...keys.map((routingKey) => ({routingKey})),
  ...(bound.length > maxRepeatedBindings ? [] : bound),
]

/**
 * Checks that the dead-letter exchange of the destination routes the keys in the sample, or the one that replaces them.
 *
 * @returns the route, if messages beyond the sample may have a key that it drops
 * @throws ToolError (2) if it drops one of the known keys
 * @see https://www.rabbitmq.com/docs/dlx#routing
 */
export async function checkDeadLetterKeys(
  client: HttpClient,
  state: VhostState,
  queue: string,
  {backlog, filter, routingKey}: MoveRequest,
): Promise<DeadLetterKeys | undefined> {
  const route = await fetchDeadLetterKeys(client, state, queue)
  if (!route) return undefined
  const sample = routingKey === undefined ? await backlog.fetchSample() : undefined
  const reason = await findKeyLoss(route, sample ? listKeys(sample, filter) : [routingKey as string])
  if (reason !== undefined) throw dataLossError(reason)
  if (sample?.isDryRun) refuseUnread(client, sample, describeKeyLoss(route))
  return sample && !sample.isComplete && !sample.isDryRun ? route : undefined
}

/** Lists the distinct routing keys of the messages in a sample that a filter selects. */
export const listKeys = ({messages}: Pick<Sample, 'messages'>, filter: HeaderFilter | undefined): string[] => [
  ...new Set(selectMessages(messages, filter).map((message) => message.routing_key)),
]

/** Returns the check of a `Lookahead`. A move that starts with unreadable messages lets the broker sort them. */
export function toKeyCheck(route: DeadLetterKeys, {filter}: MoveRequest): FindLoss {
  const unreadable = 'the API cannot show the routing keys of some. Run the command again'
  return async (messages) => (messages ? findKeyLoss(route, listKeys({messages}, filter)) : unreadable)
}

async function findKeyLoss(route: DeadLetterKeys, keys: readonly string[]): Promise<string | undefined> {
  for (const key of keys) if (!(await route.isRouted(key))) return describeKeyLoss(route, key)
  return undefined
}

/** Says that the queue would lose messages with `key`, or may lose some whose keys are unknown, and names the cure. */
export function describeKeyLoss({queue, exchange, isKeyedByName}: DeadLetterKeys, key?: string): string {
  const router = exchange === '' ? 'the default exchange' : `'${exchange}'`
  const [verb, cause] =
    key === undefined ? ['may', 'may not route their keys'] : ['would', `does not route the key '${key}'`]
  const cure = isKeyedByName ? shellQuote(queue) : 'with a key that it routes'
  return `'${queue}' ${verb} lose rejected or expired messages, because ${router} ${cause}. Add --routing-key ${cure}`
}

/** Returns `undefined` if the routing key of a message does not decide whether the queue can dead-letter it. */
async function fetchDeadLetterKeys(
  client: HttpClient,
  state: VhostState,
  queue: string,
): Promise<DeadLetterKeys | undefined> {
  const {deadLetterExchange: exchange, deadLetterKey} = state.retention(queue)
  if (exchange === undefined || deadLetterKey !== undefined) return undefined
  if (exchange === '') return toDefaultExchangeKeys(client, state.facts.vhost, queue)
  const routing = await fetchRouting(client, state.facts.vhost, exchange)
  const types = routing.findReachableExchanges(exchange).map((name) => routing.findExchange(name)?.type)
  const routes = (messages: Messages) => routing.reachesQueue(exchange, messages) === 'certainly'
  if (routes({}) || (!types.includes('direct') && !types.includes('topic'))) return undefined
  const listBound = () => listBoundMessages(routing.trace(exchange), routing.findExchange(exchange)?.type)
  return {
    queue,
    exchange,
    isRouted: async (routingKey) => routes({routingKey}),
    listRouted: async (keys) => toCandidates(keys, listBound()).filter(routes),
    isKeyedByName: routes({routingKey: queue}),
  }
}

const toDefaultExchangeKeys = (client: HttpClient, vhost: string, queue: string): DeadLetterKeys => ({
  queue,
  exchange: '',
  isRouted: async (name) => (await queues.exists(client, vhost, name).catch(ignoreError(InvalidName))) === true,
  async listRouted(keys) {
    const names = new Set((await queues.list(client, vhost, ['name'], {source: 'metadata'})).map(({name}) => name))
    const bound = [...names].map((routingKey) => ({routingKey}))
    return toCandidates([...names.intersection(new Set(keys))], bound)
  },
  isKeyedByName: false,
})

/** @param sourceType the type of the exchange at which `steps` start */
const listBoundMessages = (steps: readonly Route[], sourceType: string | undefined): Messages[] =>
  steps.flatMap(({binding, type, routes = []}) => [
    ...(binding ? [toBoundMessages(sourceType, binding.routing_key)] : []),
    ...listBoundMessages(routes, type),
  ])
