import {fetchRouting} from '../../client/api/bindings/topology.ts'
import * as exchanges from '../../client/api/exchanges/index.ts'
import * as queues from '../../client/api/queues/index.ts'
import {listUnavailable} from '../../client/api/queues/unavailable.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {compareBytes} from '../../lib/byte_order.ts'
import type {Certainty, Messages} from '../../model/binding_match.ts'
import {describeState} from '../../model/queue_counts.ts'
import type {Route} from '../../model/routing.ts'
import type {Exchange} from '../../model/topology.ts'

/** The result of `describe_exchange`: where an exchange routes messages with a given routing key and headers. */
export interface ExchangeDescription {
  vhost: string
  exchange: Exchange
  messages: Messages
  /** Whether messages with the given routing key and headers reach at least one queue. */
  routed: Certainty
  routes: Route[]
  /** The possible receivers, sorted by name. `outage` is a phrase such as `is down on node rabbit@mq3`. */
  queues: {name: string; routed: Certainty; outage: string | undefined}[]
}

/**
 * Predicts the routes of messages from the topology of a virtual host. It sends only GET requests.
 *
 * @param name empty or `amq.default` for the default exchange
 * @throws ToolError (65) if the exchange or the virtual host does not exist, (77) if the user has no access to it
 */
export async function describeExchange(
  client: HttpClient,
  vhost: string,
  name: string,
  messages: Messages,
): Promise<ExchangeDescription> {
  const exchange = await exchanges.get(client, vhost, name)
  const subject = {vhost, exchange, messages}
  if (exchange.name === '' && messages.routingKey !== undefined) {
    // The model does not know which queues exist.
    const isQueue = (await queues.list(client, vhost, ['name'], {name: messages.routingKey})).length > 0
    if (!isQueue) return {...subject, routed: 'never', routes: [], queues: []}
  }
  const routing = await fetchRouting(client, vhost, exchange.name)
  const receivers = [...routing.findReachableQueues(exchange.name, messages)].sort(compareBytes)
  const unavailable = await listUnavailable(client, vhost, receivers)
  const outages = new Map(unavailable.map((queue) => [queue.name, describeState(queue)]))
  const certainQueues = routing.findCertainQueues(exchange.name, messages)
  return {
    ...subject,
    routed: routing.reachesQueue(exchange.name, messages),
    routes: routing.trace(exchange.name, messages),
    queues: receivers.map((queue) => ({
      name: queue,
      routed: certainQueues.has(queue) ? 'certainly' : 'possibly',
      outage: outages.get(queue),
    })),
  }
}
