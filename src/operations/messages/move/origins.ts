import {getProperties} from '../../../client/api/messages/losses.js'
import {maxNamedObjects} from '../../../client/api/queues/single.js'
import type {HttpClient} from '../../../client/http/client.js'
import {isAvailable, QueueUnavailable} from '../../../model/queue_counts.js'
import type {VhostState} from '../../../model/vhost_state.js'
import {isTemporary} from '../../temporary.js'
import {peekAll} from './peek_all.js'
import type {MoveSource} from './source_destination.js'

/** The queues that dead letters may come from. */
export interface DeadLetterOrigins {
  queues: readonly string[]
  /** Those that currently dead-letter to the source. The others may have done so before a change of topology. */
  directQueues: readonly string[]
  /**
   * Maps the queue in which a message was first dead-lettered to the queue to return it to. The two can differ: after a
   * delay queue comes the queue that rejected the message. There is no entry if several queues qualify.
   */
  byFirstDeathQueue: ReadonlyMap<string, string>
}

/**
 * Finds the available, non-exclusive queues that have a dead-letter exchange, other than the source queue.
 *
 * @param omitted the queues whose messages are to stay in the source
 * @throws QueueUnavailable (69) if a queue that dead-letters to the source is unavailable
 */
export function findDeadLetterOrigins(state: VhostState, source: string, omitted: string[] = []): DeadLetterOrigins {
  const origins = state.queues.filter(
    ({name, exclusive}) => name !== source && !exclusive && !isTemporary(name) && state.deadLetterRoute(name),
  )
  const deadLetterTargets = new Map(origins.map(({name}) => [name, new Set(state.deadLetterRoute(name)?.queues)]))
  const directOrigins = origins.filter(({name}) => deadLetterTargets.get(name)?.has(source))
  const unavailableOrigin = directOrigins.find((queue) => !isAvailable(queue))
  if (unavailableOrigin) throw new QueueUnavailable({...unavailableOrigin, vhost: state.facts.vhost})
  const usableNames = new Set(origins.filter(isAvailable).map(({name}) => name))
  for (const name of omitted) usableNames.delete(name)
  const byFirstDeathQueue = origins.flatMap(({name}): [string, string][] => {
    // A queue and all queues that its dead letters can reach, transitively.
    const reachable = new Set([name])
    for (const each of reachable) for (const target of deadLetterTargets.get(each) ?? []) reachable.add(target)
    const lastHops = [...reachable].filter((each) => deadLetterTargets.get(each)?.has(source))
    return lastHops.length > 1 ? [] : [[name, lastHops[0] ?? name]]
  })
  return {
    queues: [...usableNames],
    directQueues: directOrigins.map(({name}) => name).filter((name) => usableNames.has(name)),
    byFirstDeathQueue: new Map(byFirstDeathQueue.filter(([, target]) => usableNames.has(target))),
  }
}

/**
 * Returns the origins that get no route if there are many: each needs a staging queue, and a policy can make an origin of
 * every queue. These are the origins that no message names or, if `peekAll` cannot tell, that dead-letter elsewhere.
 */
export async function findUnlikelyOrigins(
  client: HttpClient,
  source: MoveSource,
  {queues, directQueues, byFirstDeathQueue}: DeadLetterOrigins,
  count: number,
): Promise<{unlikely: string[]; hasPeeked: boolean}> {
  if (queues.length <= maxNamedObjects) return {unlikely: [], hasPeeked: false}
  const peeked = await peekAll(client, source, count)
  if (!peeked) return {unlikely: queues.filter((name) => !directQueues.includes(name)), hasPeeked: false}
  const named = new Set(
    peeked.flatMap((message) => {
      const {'x-last-death-queue': last, 'x-first-death-queue': first} = getProperties(message).headers ?? {}
      return [last, byFirstDeathQueue.get(String(first))]
    }),
  )
  return {unlikely: queues.filter((name) => !named.has(name)), hasPeeked: true}
}
