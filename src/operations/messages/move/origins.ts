import {QueueUnavailable} from '../../../client/api/queue_counts.js'
import * as queues from '../../../client/api/queues.js'
import {Routing} from '../../../client/api/routing.js'
import {listUnavailable} from '../../../client/api/unavailable_queues.js'
import type {HttpClient} from '../../../client/http/client.js'
import {deadLetterQueues, findKeepers, type Keeper} from './capacity.js'
import type {Place} from './counts.js'

/** The queues that dead letters come from. */
export interface Origins {
  queues: readonly Keeper[]
  /**
   * Where messages go that became dead letters first in a queue. That need not be the last one: after a delay queue comes
   * the one that rejected them. A queue is missing if its messages may come from several.
   */
  byFirst: ReadonlyMap<string, string>
}

const members = ['name', 'type', 'exclusive', 'arguments']

/**
 * Finds the queues that have a dead-letter exchange and are available, except the one that the messages are in.
 * @throws QueueUnavailable for one whose dead letters go to that queue
 */
export async function findOrigins(client: HttpClient, {vhost, name: source}: Place): Promise<Origins> {
  const [all, routing, unavailable] = await Promise.all([
    queues.list(client, vhost, members),
    Routing.read(client, vhost),
    listUnavailable(client, vhost),
  ])
  const others = all.filter(({name, exclusive}) => name !== source && !exclusive)
  const keepers = await findKeepers(client, vhost, others)
  const origins = keepers.filter(({keeps}) => keeps.get('dead-letter-exchange') !== undefined)
  const next = new Map(origins.map((queue) => [queue.name, deadLetterQueues(queue, routing)]))
  const needed = unavailable.find(({name}) => next.get(name)?.has(source))
  if (needed) throw new QueueUnavailable(needed)
  const isAvailable = (name: string) => !unavailable.some((queue) => queue.name === name)
  const byFirst = origins.flatMap(({name}): [string, string][] => {
    const last = [...following(name, next)].filter((each) => next.get(each)?.has(source))
    return last.length > 1 ? [] : [[name, last[0] ?? name]]
  })
  return {
    queues: origins.filter(({name}) => isAvailable(name)),
    byFirst: new Map(byFirst.filter(([, to]) => isAvailable(to))),
  }
}

/** A queue and all that its dead letters may come to, one queue after the other. */
function following(name: string, next: ReadonlyMap<string, ReadonlySet<string>>): Set<string> {
  const found = new Set([name])
  for (const each of found) for (const other of next.get(each) ?? []) found.add(other)
  return found
}
