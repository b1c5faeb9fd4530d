import type {HttpClient} from '../../../client/http/client.js'
import {getOrCompute} from '../../../lib/collections.js'
import {findArrivalRisks, type Incoming} from '../../../model/risks/arrivals.js'
import {findRefusal, isExempt} from '../../../model/risks/exemptions.js'
import {emptyVolume, sumVolumes, unknownVolume, type VhostState, type Volume} from '../../../model/vhost_state.js'
import {loadVhost} from '../../state/load.js'
import {measureRisks} from '../../state/risks.js'

/** A queue, and the dead-letter route that messages with one routing key take from there. */
interface Route {
  queue: string
  /** `undefined` for any key. */
  routingKey: string | undefined
  /** As it was before the first of these messages. */
  state: VhostState
}

const findRisks = ({queue, routingKey, state}: Route, incoming: Incoming = unknownVolume) =>
  state.findQueue(queue) ? findArrivalRisks(state, queue, {...incoming, routingKey}) : []

/** Whether the queue that a routing key names has to be loaded, because a queue dead-letters to the default exchange. */
const needsNamedQueue = (state: VhostState): boolean =>
  !state.facts.hasAllQueues &&
  [...state.facts.queues.values()]
    .flatMap((queue) => (queue ? state.possibleRetentions(queue.name) : []))
    .some(({deadLetterExchange, deadLetterKey}) => deadLetterExchange === '' && deadLetterKey === undefined)

/** Adds up the messages that a restore sends to each queue of a virtual host, and checks that the queues keep them. */
export class ArrivalCheck {
  readonly #volumes = new Map<string, Volume>()
  readonly #routes = new Map<string, Promise<Route>>()
  /** The routes in use whose dead letters could overflow a queue, by the name of that queue. */
  readonly #routesByTarget = new Map<string, Set<Route>>()
  readonly #client: HttpClient
  readonly #vhost: string

  constructor(client: HttpClient, vhost: string) {
    this.#client = client
    this.#vhost = vhost
  }

  /**
   * Counts one message. Calls must not overlap.
   *
   * @param message its only routing key, if it has only one, and the size of its body
   * @returns why this message or an earlier one would be lost, as a clause
   */
  async add(queue: string, message: {routingKey: string | undefined; bytes: number}): Promise<string | undefined> {
    const route = await this.#findRoute(queue, message.routingKey)
    const added = {messages: 1, bytes: message.bytes}
    this.#volumes.set(queue, sumVolumes([this.#volumes.get(queue) ?? emptyVolume, added]))
    for (const target of findRisks(route).flatMap(({displaced = []}) => displaced))
      getOrCompute(this.#routesByTarget, target, () => new Set<Route>()).add(route)
    // The message may take the room that those in a delay queue will need.
    const affected = [route, ...(this.#routesByTarget.get(queue) ?? [])]
    const risks = affected.flatMap((each) => findRisks(each, this.#sumIncoming(each.queue)))
    return findRefusal('move', risks)
  }

  #sumIncoming(queue: string): Incoming {
    const others = [...this.#volumes].flatMap(([name, volume]) => (name === queue ? [] : volume))
    return {...(this.#volumes.get(queue) ?? emptyVolume), elsewhere: sumVolumes(others)}
  }

  /** The routing key matters only for a queue in which messages with some keys would be lost when they expire. */
  async #findRoute(queue: string, routingKey: string | undefined): Promise<Route> {
    const general = await getOrCompute(this.#routes, JSON.stringify([queue]), () => this.#load(queue))
    const dependsOnKey = findRisks(general).some((risk) => risk.cause === 'message-ttl' && !isExempt('move', risk))
    if (!dependsOnKey || routingKey === undefined) return general
    return getOrCompute(this.#routes, JSON.stringify([queue, routingKey]), async () =>
      needsNamedQueue(general.state) ? this.#load(queue, routingKey) : {...general, routingKey},
    )
  }

  async #load(queue: string, routingKey?: string): Promise<Route> {
    const loaded = await loadVhost(this.#client, this.#vhost, {queues: routingKey ? [queue, routingKey] : [queue]})
    const {state} = await measureRisks(this.#client, loaded, (each) => findRisks({queue, routingKey, state: each}))
    return {queue, routingKey, state}
  }
}
