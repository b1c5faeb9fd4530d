import {listConsuming} from '../../client/api/clients.js'
import {countByQueue} from '../../client/api/consumers.js'
import {countOf, describeOutage, isAvailable} from '../../client/api/queue_counts.js'
import * as queues from '../../client/api/queues.js'
import {Routing} from '../../client/api/routing.js'
import type {HttpClient} from '../../client/http/client.js'
import {deadLetterQueues, findKeepers, type Keeper} from '../messages/move/capacity.js'
import type {Place} from '../messages/move/counts.js'
import {isOwn} from '../messages/move/temporary.js'

/** A queue on one of both clusters. */
interface Twin extends Keeper {
  type: string
  /** Whether it may have messages, or has any consumer. */
  isUsed: boolean
  /** Why its message count is unknown, if it is. */
  outage: string | undefined
  /** Whether it is down or has lost quorum. */
  isDown: boolean
  /** Whether an application consumes from it. The cluster's own shovels do not count. */
  hasConsumer: boolean
  /** The queues that get its dead letters. */
  letterBoxes: string[]
}

/** Reads the queues of a virtual host by their names, without those that end with their clients. */
async function readTwins(client: HttpClient, vhost: string): Promise<Map<string, Twin>> {
  const [all, consuming, consumers] = await Promise.all([
    queues.listCounted(client, vhost, ['arguments', 'auto_delete', 'exclusive']),
    listConsuming(client, vhost),
    countByQueue(client, vhost),
  ])
  const lasting = all.filter(({auto_delete, exclusive}) => !auto_delete && !exclusive)
  const names = new Set(lasting.map(({name}) => name))
  const keepers = await findKeepers(client, vhost, lasting)
  const hasLetters = keepers.some(({keeps}) => keeps.get('dead-letter-exchange') !== undefined)
  const routing = hasLetters ? await Routing.read(client, vhost) : undefined
  // Nothing is known about the bindings of these, so they are not compared.
  for (const name of routing?.hidden ?? []) names.delete(name)
  return new Map(
    lasting.map((queue, at) => {
      const {name, type} = queue
      const keeper = keepers[at] as Keeper
      const letterBoxes = routing ? [...deadLetterQueues(keeper, routing)].filter((each) => names.has(each)) : []
      const messages = countOf(queue)
      const isUsed = messages !== 0 || consumers.has(name)
      const outage = messages === 'unknown' ? describeOutage(queue) : undefined
      return [
        name,
        {...keeper, type, isUsed, outage, isDown: !isAvailable(queue), hasConsumer: consuming.has(name), letterBoxes},
      ]
    }),
  )
}

/** A queue that both clusters have. */
export interface Twins extends Place {
  old: Twin
  new: Twin
}

/** Lists the queues that both clusters have and that can be connected. Streams keep their messages where they are. */
export async function listTwins(clusters: {old: HttpClient; new: HttpClient}, vhost: string): Promise<Twins[]> {
  const [before, after] = await Promise.all([readTwins(clusters.old, vhost), readTwins(clusters.new, vhost)])
  return [...before].flatMap(([name, old]) => {
    const now = after.get(name)
    if (!now || [old.type, now.type].includes('stream') || name.startsWith('amq.') || isOwn(name)) return []
    return [{vhost, name, old, new: now}]
  })
}

/**
 * Whether a queue only delays messages, and lives as long as its publishers declare it again. They do so on their own cluster, so
 * the other queue would end with the messages. Without a shovel, each sends its own messages on.
 */
export const staysApart = ({old: {keeps, hasConsumer}}: Twins): boolean =>
  keeps.isDelay && Number.isFinite(keeps.limit('expires')) && !hasConsumer

/** Says in a clause why no shovel should lead to a queue. A shovel repeats a message for as long as it is refused. */
export const whyFlooded = ({keeps, letterBoxes: [box]}: Twin): string | undefined =>
  box !== undefined && keeps.get('overflow') === 'reject-publish-dlx' && !keeps.dropsOldest
    ? `has overflow reject-publish-dlx, so a shovel would flood '${box}' with copies whenever it is full`
    : undefined

/**
 * Says in a clause why a queue would lose messages that its twin keeps. How many there are now does not matter, since all later ones
 * go the same way.
 *
 * @param isGentle whether the consumers of the source go on, so that nobody may be about to start one on the target
 */
export function whyWorse(source: Twin, target: Twin, isGentle: boolean): string | undefined {
  if (target.isDown) return 'is not running'
  const [stricter] = target.keeps.listLosingLimits(source.keeps)
  if (stricter) return `drops more messages, with ${stricter} ${target.keeps.limit(stricter)}`
  const box = source.letterBoxes.find((name) => !target.letterBoxes.includes(name))
  if (box !== undefined) return `does not send its dead letters to '${box}'`
  const [limit] = isGentle && source.hasConsumer && !target.hasConsumer ? target.keeps.listLosingLimits() : []
  return limit
    ? `has no consumer yet, and drops messages with ${limit} ${target.keeps.limit(limit)}`
    : whyFlooded(target)
}
