import type {Certainty, Messages} from './binding_match.js'
import type {Retention} from './retention.js'
import type {Routing} from './routing.js'

/** Where the dead letters of a queue go. */
export interface DeadLetterRoute {
  exchange: string
  /** The dead-letter routing key. Without one, dead letters keep their own. */
  routingKey: string | undefined
  /** The queues that possibly or certainly get dead letters. */
  queues: string[]
  /**
   * If no known routing key reaches a queue: the queues that the additional keys of a `CC` header could reach. A
   * dead-letter routing key removes that header.
   */
  ccQueues: string[]
  /** Whether dead letters without a `CC` header reach any queue. */
  arrival: Certainty
  /** The messages that bindings let into the queue and whose dead letters are not certain to arrive. */
  uncertainRoutes: {messages: Messages; arrival: Certainty}[]
}

/**
 * Follows the dead letters of a queue. Without a dead-letter routing key, they have a key with which messages can
 * reach the queue: that of a binding, or its name.
 *
 * @param exists whether a queue exists, which matters for the default exchange
 * @returns `undefined` if the queue has no dead-letter exchange
 * @see https://www.rabbitmq.com/docs/dlx#routing
 */
export function findDeadLetterRoute(
  {name, retention}: {name: string; retention: Retention},
  routing: Routing,
  exists: (queue: string) => boolean = () => true,
): DeadLetterRoute | undefined {
  const {deadLetterExchange: exchange, deadLetterKey: routingKey} = retention
  if (exchange === undefined) return undefined
  const follow = (messages: Messages) => ({messages, arrival: routing.reachesQueue(exchange, messages, exists)})
  const bound = routingKey === undefined ? routing.listBoundMessages(name).map(follow) : []
  const own = follow({routingKey: routingKey ?? name})
  const all = [own, ...bound]
  const queues = new Set(all.flatMap(({messages}) => [...routing.findReachableQueues(exchange, messages)]))
  const arrival = all.every((each) => each.arrival === own.arrival) ? own.arrival : 'possibly'
  const dependsOnCc = arrival === 'never' && routingKey === undefined
  return {
    exchange,
    routingKey,
    queues: [...queues].filter(exists),
    ccQueues: dependsOnCc ? [...routing.findReachableQueues(exchange)] : [],
    arrival,
    uncertainRoutes: bound.filter(({arrival}) => arrival !== 'certainly'),
  }
}
