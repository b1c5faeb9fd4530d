import type {HttpClient} from '../../../client/http/client.ts'
import {findArrivalRisks, type Incoming} from '../../../model/risks/arrivals.ts'
import {findRefusal, isExempt} from '../../../model/risks/exemptions.ts'
import type {Risk} from '../../../model/risks/risk.ts'
import {emptyVolume, sumVolumes, unknownVolume, type VhostState, type Volume} from '../../../model/vhost_state.ts'
import {loadVhost} from '../../state/load.ts'
import {measureRisks} from '../../state/risks.ts'

/** The queue and the routing key of restored messages, from which their dead-letter route is traced. */
interface Route {
  queue: string
  /** The routing key of the messages; `undefined` for any key. */
  routingKey: string | undefined
  /** The virtual host as it was before the first message with `routingKey` was restored to `queue`. */
  state: VhostState
}

const findRisks = ({queue, routingKey, state}: Route, incoming: Incoming = unknownVolume) =>
  state.findQueue(queue) ? findArrivalRisks(state, queue, {...incoming, routingKey}) : []

/**
 * Without a `dead-letter-routing-key`, the default exchange sends a dead letter to the queue that its own key names,
 * which `state` may not have loaded.
 */
const needsNamedQueue = (state: VhostState): boolean =>
  !state.facts.hasAllQueues &&
  [...state.facts.queues.values()]
    .flatMap((queue) => (queue ? state.possibleRetentions(queue.name) : []))
    .some(({deadLetterExchange, deadLetterKey}) => deadLetterExchange === '' && deadLetterKey === undefined)

/** A queue on a dead-letter route, and the routing key with which messages reach it; `undefined` for any key. */
interface Hop {
  name: string
  key: string | undefined
}

function listNextHops(state: VhostState, {name, key}: Hop): Hop[] {
  if (!state.findQueue(name)) return []
  return state.possibleRetentions(name).flatMap((retention) => {
    const {deadLetterExchange: exchange, deadLetterKey} = retention
    const limits = retention.listDroppingLimits()
    if (exchange === undefined || (limits.length === 0 && !retention.deadLettersRejections)) return []
    // An overflow pushes out older messages, which can have any key.
    const keys = limits.some((limit) => limit.startsWith('max-length')) ? [key, undefined] : [key]
    return keys.flatMap((ownKey) => {
      const routingKey = deadLetterKey ?? ownKey
      return state.findReceivers(exchange, {routingKey}).map((target) => ({name: target, key: routingKey}))
    })
  })
}

/** Lists the queues that the dead letters of `queue` may reach, directly or by being dead-lettered again. */
function listTargets({queue, routingKey, state}: Route): string[] {
  const targets = new Set<string>()
  const hops = new Map([['', {name: queue, key: routingKey}]])
  for (const hop of hops.values()) {
    for (const next of listNextHops(state, hop)) {
      targets.add(next.name)
      hops.set(JSON.stringify([next.name, next.key]), next)
    }
  }
  return [...targets]
}

/** The messages that are restored to `queue`, and may be dead-lettered from it to the same `targets`. */
interface Flow {
  queue: string
  targets: readonly string[]
  volume: Volume
}

function sumIncoming(flows: readonly Flow[], queue: string): Incoming {
  const own = flows.flatMap((flow) => (flow.queue === queue ? flow.volume : []))
  const others = flows.flatMap((flow) => (flow.queue === queue ? [] : flow.volume))
  return {...sumVolumes(own), elsewhere: sumVolumes(others)}
}

/** Adds up the messages that a restore sends to each queue of a virtual host, and checks that the queues keep them. */
export class ArrivalCheck {
  /** The most messages that will be added, if that is known. A queue with ample room for them is not measured. */
  total: number | undefined
  readonly #flows = new Map<string, Flow>()
  readonly #routes = new Map<string, Promise<Route>>()
  /** The routes that could overflow each dead-letter queue, by its name. */
  readonly #routesByTarget = new Map<string, Set<Route>>()
  readonly #client: HttpClient
  readonly #vhost: string
  readonly hasFile: boolean

  /** @param hasFile whether the messages come from a file, which still has them if they expire */
  constructor(client: HttpClient, vhost: string, hasFile: boolean) {
    this.hasFile = hasFile
    this.#client = client
    this.#vhost = vhost
  }

  /**
   * Counts one more message as restored to `queue`, and checks that none counted so far would be lost. Warns of those
   * that may expire, if the file keeps them. Calls must not overlap.
   *
   * @param message the routing key, or `undefined` if the message has several, and the size of the body
   * @returns why this message or an earlier one would be lost, as a clause
   */
  async add(queue: string, message: {routingKey: string | undefined; bytes: number}): Promise<string | undefined> {
    const route = await this.#findRoute(queue, message.routingKey)
    const targets = listTargets(route)
    const flow = this.#flows.getOrInsertComputed(JSON.stringify([queue, targets]), () => ({
      queue,
      targets,
      volume: emptyVolume,
    }))
    flow.volume = sumVolumes([flow.volume, {messages: 1, bytes: message.bytes}])
    for (const target of findRisks(route).flatMap(({displaced = []}) => displaced))
      this.#routesByTarget.getOrInsertComputed(target, () => new Set<Route>()).add(route)
    // The message may take the room that the messages in a delay queue will need.
    const affected = [route, ...(this.#routesByTarget.get(queue) ?? [])]
    const risks = affected.flatMap((each) => this.#findRisksSoFar(each))
    const refusal = findRefusal(this.hasFile ? 'restore' : 'move', risks)
    const expiry = refusal === undefined && findRefusal('move', risks)
    if (expiry) this.#client.warn(`${expiry}: keep the file until they are consumed.`)
    return refusal
  }

  /**
   * Every message restored to `route.queue` counts towards length limits, whatever its routing key. Only those that can
   * reach a dead-letter queue of `route` count towards expiry.
   */
  #findRisksSoFar(route: Route): Risk[] {
    const targets = new Set(listTargets(route))
    const flows = [...this.#flows.values()]
    const sharesTarget = (flow: Flow) => [flow.queue, ...flow.targets].some((name) => targets.has(name))
    const related = flows.filter((flow) => flow.queue === route.queue || sharesTarget(flow))
    const isExpiry = ({cause}: Risk) => cause === 'message-ttl'
    return findRisks(route, sumIncoming(related, route.queue)).flatMap((risk) =>
      isExpiry(risk) ? findRisks(route, sumIncoming(flows.filter(sharesTarget), route.queue)).filter(isExpiry) : risk,
    )
  }

  /** The routing key matters only if the queue may lose expired messages. A `Route` is then cached for each key. */
  async #findRoute(queue: string, routingKey: string | undefined): Promise<Route> {
    const general = await this.#routes.getOrInsertComputed(JSON.stringify([queue]), () => this.#load(queue))
    const dependsOnKey = findRisks(general).some((risk) => risk.cause === 'message-ttl' && !isExempt('move', risk))
    if (!dependsOnKey || routingKey === undefined) return general
    return this.#routes.getOrInsertComputed(JSON.stringify([queue, routingKey]), async () =>
      needsNamedQueue(general.state)
        ? this.#load(queue, routingKey, general.state.volume(queue))
        : {...general, routingKey},
    )
  }

  /** @param backlog the contents of `queue` before the restore. The current figures would count messages twice. */
  async #load(queue: string, routingKey?: string, backlog = unknownVolume): Promise<Route> {
    const current = await loadVhost(this.#client, this.#vhost, {queues: routingKey ? [queue, routingKey] : [queue]})
    const loaded = backlog.messages === 'unknown' ? current : current.withFacts({volumes: new Map([[queue, backlog]])})
    const incoming: Volume = {messages: this.total ?? 'unknown', bytes: 'unknown'}
    const findAll = (each: VhostState) => findRisks({queue, routingKey, state: each}, incoming)
    const {state} = await measureRisks(this.#client, loaded, findAll)
    return {queue, routingKey, state}
  }
}
