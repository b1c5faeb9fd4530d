import type {Certainty, Messages} from '../../client/api/binding_match.js'
import * as exchanges from '../../client/api/exchanges.js'
import {describeState} from '../../client/api/queue_counts.js'
import * as queues from '../../client/api/queues.js'
import {type Route, Routing} from '../../client/api/routing.js'
import {listUnavailable} from '../../client/api/unavailable_queues.js'
import type {HttpClient} from '../../client/http/client.js'
import {compareBytes} from '../../lib/byte_order.js'

/** Where an exchange routes some messages. */
export interface ExchangeDescription {
  vhost: string
  exchange: exchanges.Exchange
  messages: Messages
  /** Whether the messages are routed to at least one queue. */
  routed: Certainty
  routes: Route[]
  /** Sorted by name. `outage` is a predicate such as `is down on node rabbit@mq3`. */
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
    const isQueue = (await queues.list(client, vhost, ['name'])).some((queue) => queue.name === messages.routingKey)
    if (!isQueue) return {...subject, routed: 'never', routes: [], queues: []}
  }
  const [routing, unavailable] = await Promise.all([Routing.fetch(client, vhost), listUnavailable(client, vhost)])
  const outages = new Map(unavailable.map((queue) => [queue.name, describeState(queue)]))
  const certainQueues = routing.findCertainQueues(exchange.name, messages)
  return {
    ...subject,
    routed: routing.reachesQueue(exchange.name, messages),
    routes: routing.trace(exchange.name, messages),
    queues: [...routing.findReachableQueues(exchange.name, messages)].sort(compareBytes).map((queue) => ({
      name: queue,
      routed: certainQueues.has(queue) ? 'certainly' : 'possibly',
      outage: outages.get(queue),
    })),
  }
}
