import * as bindings from '../../../client/api/bindings/index.js'
import {fetchRouting} from '../../../client/api/bindings/topology.js'
import * as exchanges from '../../../client/api/exchanges/index.js'
import * as queues from '../../../client/api/queues/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import {groupBy} from '../../../lib/collections.js'
import {InvalidName, ignoreError} from '../../../lib/errors.js'
import {mapConcurrently} from '../../../lib/parallel.js'
import {shellQuote} from '../../../lib/shell_quote.js'
import {type Messages, toBoundMessages} from '../../../model/binding_match.js'
import type {VhostState} from '../../../model/vhost_state.js'
import type {ResourceRef} from '../../state/counts.js'
import {peekAll} from './peek_all.js'

/**
 * Warns if a destination dead-letters by routing key, and has no route for the keys of the moved messages.
 *
 * @param state has the destination
 * @param routingKey replaces the keys, which are otherwise read from the messages or inferred from the source
 * @see https://www.rabbitmq.com/docs/dlx#routing
 */
export async function warnOfUnroutableDeadLetters(
  client: HttpClient,
  state: VhostState,
  destination: string,
  {source, total, routingKey}: {source: ResourceRef & {type: string}; total: number; routingKey?: string | undefined},
): Promise<void> {
  const {vhost} = state.facts
  const {deadLetterExchange: exchange, deadLetterKey} = state.retention(destination)
  if (exchange === undefined || deadLetterKey !== undefined) return
  const routing = await fetchRouting(client, vhost, exchange)
  const types = routing.findReachableExchanges(exchange).map((name) => routing.findExchange(name)?.type)
  if (exchange !== '' && !types.includes('direct') && !types.includes('topic')) return
  const keys =
    routingKey === undefined ? (await peekAll(client, source, total))?.map((each) => each.routing_key) : [routingKey]
  // The messages in the destination's own dead-letter queue have probably taken this route before.
  const isDeadLetterQueue = source.vhost === vhost && routing.findReachableQueues(exchange).has(source.name)
  if (isDeadLetterQueue && !keys) return

  const isRouted = async (messages: Messages) => {
    if (exchange !== '') return routing.reachesQueue(exchange, messages) === 'certainly'
    return (await queues.exists(client, vhost, messages.routingKey ?? '').catch(ignoreError(InvalidName))) === true
  }
  const isKeyedByName = exchange !== '' && (await isRouted({routingKey: destination}))
  const candidates = keys
    ? [...new Set(keys)].map((key) => ({routingKey: key}))
    : await listSourceMessages(client, source, isKeyedByName)
  for (const messages of candidates) {
    if (await isRouted(messages)) continue
    const problem =
      messages.routingKey === undefined
        ? 'may have no route for the routing keys of the moved messages'
        : `has no route for the routing key '${messages.routingKey}'`
    client.warn(
      `the dead-letter exchange '${exchange}' of '${destination}' ${problem}, so such messages are lost if they are rejected or expire. To give them a key that it routes, use --routing-key${isKeyedByName ? ` ${shellQuote(destination)}` : ''}.`,
    )
    return
  }
}

/**
 * Lists the messages that can reach a queue.
 *
 * @param isKeyedByName whether the application seems to use the default exchange even for queues that have bindings
 */
async function listSourceMessages(
  client: HttpClient,
  source: ResourceRef,
  isKeyedByName: boolean,
): Promise<Messages[]> {
  const attached = await bindings.listAttached(client, {...source, kind: 'queue'})
  const byExchange = groupBy(attached, (binding) => binding.source)
  const bound = await mapConcurrently(byExchange, async ([name, group]) => {
    const exchange = await exchanges.find(client, source.vhost, name).catch(ignoreError(InvalidName))
    return group.map(({routing_key: key}) => toBoundMessages(exchange?.type, key))
  })
  const direct = attached.length === 0 || isKeyedByName ? [{routingKey: source.name}] : []
  return [...bound.flat(), ...direct]
}
