import type {Certainty, Messages} from './binding_match.ts'
import type {Retention} from './retention.ts'
import type {Routing} from './routing.ts'

/** Where the dead letters of a queue go. */
export interface DeadLetterRoute {
  exchange: string
  /** The dead-letter routing key. Without one, dead letters keep their own. */
  routingKey: string | undefined
  /** The queues that possibly or certainly get dead letters. */
  queues: string[]
  /**
   * If `arrival` is `never`, the queues that dead letters could still reach through the extra routing keys of a `CC`
   * header. Empty if a dead-letter routing key is set, because the broker then removes that header.
   */
  ccQueues: string[]
  /** Whether dead letters without a `CC` header reach any queue. */
  arrival: Certainty
  /**
   * The binding keys and patterns of the source queue with which dead letters may be unroutable. Empty if a dead-letter
   * routing key is set, because it replaces the original keys.
   */
  uncertainRoutes: {messages: Messages; arrival: Certainty}[]
}

/**
 * Finds the route of a queue's dead letters; `undefined` if it has no dead-letter exchange. Without a dead-letter
 * routing key, their keys are assumed to be the queue's binding keys and, for the default exchange, its name.
 *
 * @param exists whether a queue exists, which matters for the default exchange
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
