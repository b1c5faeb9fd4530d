import type {HttpClient} from '../../../client/http/client.js'
import {counted} from '../../../lib/text.js'
import {fromJson} from '../../../output/columns.js'
import type {Io} from '../../../output/io.js'
import {findLetterBoxes, roomInAll} from './capacity.js'
import {count, type Place} from './counts.js'
import {type Moved, move, type Order} from './move.js'
import {findOrigins} from './origins.js'
import {countRefused} from './rejected_count.js'
import {Detour} from './requeue_topology.js'
import {through} from './route.js'
import type {Source} from './source_destination.js'

interface Requeued {
  result: Moved
  /** How many messages each queue has now got, the source too; missing if the broker does not tell. */
  given?: Map<string, number> | undefined
}

/** Sends dead letters back to the queues that they come from. */
export async function requeue(
  client: HttpClient,
  io: Io,
  source: Source,
  wanted: Pick<Order, 'total' | 'signal'>,
): Promise<Requeued> {
  const origins = await findOrigins(client, source)
  if (wanted.total === 0 || origins.queues.length === 0) {
    const result = {moved: wanted.total, refused: 0, isStarved: false, wasLost: false}
    return {result, given: new Map([[source.name, wanted.total]])}
  }
  const receivers = origins.queues.map(({name}) => name)
  const before = {source: await count(client, source)}
  const detour = await Detour.open(client, source, origins)
  return through(detour, async () => {
    const keepsLetters = await findLetterBoxes(client, source.vhost)
    const losing = new Set(origins.queues.filter((queue) => !keepsLetters(queue)))
    const room = () => roomInAll(client, origins.queues, losing)
    const result = await move(client, io, {...wanted, source, route: detour.route, receivers, room, mayReturn: false})
    const given = result.wasLost ? undefined : await detour.count(result.moved)
    const refusing = origins.queues.filter(({keeps}) => !keeps.dropsOldest)
    if (!given || refusing.length === 0) return {result, given}
    const size = result.moved - (given.get(source.name) ?? 0)
    const refused = await countRefused(client, {source, size}, before)
    const [only, ...others] = refusing
    if (only && others.length === 0) given.set(only.name, (given.get(only.name) ?? 0) - refused)
    return {result: {...result, refused: result.refused + refused, moved: result.moved - refused}, given}
  })
}

/**
 * What has become of the messages, in the forms that the formatters want.
 * @param taken how many were taken, if that was a part of the queue
 */
export function describe(source: Place, given: ReadonlyMap<string, number>, taken?: number) {
  const stayed = given.get(source.name) ?? 0
  const staying =
    taken === undefined ? counted(stayed, 'message') : `${stayed} of the ${counted(taken, 'message')} taken`
  const back = [...given].filter(([name, count]) => name !== source.name && count > 0)
  const lines = back.map(([name, count]) => `${counted(count, 'message')} went back to '${name}'\n`)
  return {
    text: `${lines.join('')}${staying} stayed in '${source.name}'\n`,
    object: fromJson({queues: Object.fromEntries(back), stayed}),
    rows: [...back, [source.name, stayed] as const].map(([queue, count]) => [
      ['queue', queue] as const,
      ['messages', count] as const,
    ]),
  }
}
