import * as consumers from '../../client/api/consumers.js'
import * as queues from '../../client/api/queues/index.js'
import type {HttpClient} from '../../client/http/client.js'
import {ignoreError, ToolError} from '../../lib/errors.js'
import {formatCount, formatQuantity} from '../../lib/numbers.js'
import {formatList, selectPlural} from '../../lib/text.js'
import {countsFromStatistics} from '../../model/queue.js'
import {countOf, describeMessages, describeUnknownCounts, isAvailable} from '../../model/queue_counts.js'
import type {Io} from '../../output/io.js'
import type {Condition, Selection} from '../views/conditions.js'
import type {RemovalTargets} from './revalidate_removal.js'

type Queue = queues.Queue

const countColumns = /^(?:message(?:s|_bytes)|consumers)/

/** Tells a user at a terminal which queue they may have meant, since the error of rabbitmqctl names none. */
export async function suggestQueue(client: HttpClient, io: Io, vhost: string, name: string): Promise<void> {
  const error =
    io.stderr.isTTY && (await queues.notFoundErrorWithHint(client, vhost, name).catch(ignoreError(ToolError)))
  if (error) io.warn(`Note: ${error.message}`)
}

/** Whether a condition excludes queues that are in use, such as messages=0 or consumers<2. */
const excludesUsedQueues = ({column, findViolation}: Condition): boolean =>
  countColumns.test(column) && findViolation(0) === undefined

/** Returns a function that lists queues, and warns once if there are some whose counts the conditions cannot test. */
function createLister(client: HttpClient, vhost: string, selection: Selection | undefined) {
  let shouldWarn = selection?.conditions.some(({column}) => countColumns.test(column))
  return async (fields: string[]) => {
    const listed = await consumers.listQueuesWithCounts(client, vhost, ['type', 'exclusive', ...fields])
    const warning = shouldWarn && describeUnknownCounts(listed, vhost)
    if (warning) {
      client.warn(warning)
      shouldWarn = false
    }
    return listed
  }
}

/** Selects queues by conditions, which may refer to message and consumer counts. */
export const createQueueTargets = (
  client: HttpClient,
  {vhost, 'allow-data-loss': isLossAllowed}: {vhost: string; 'allow-data-loss'?: boolean},
  selection: Selection | undefined,
): Omit<RemovalTargets<Queue>, 'remove'> => ({
  list: createLister(client, vhost, selection),
  listNamed: (fields, names) => consumers.listNamedQueuesWithCounts(client, vhost, ['exclusive', ...fields], names),
  groupOf: (queue) => (isAvailable(queue) ? queue.type : 'unavailable'),
  /** Only the owning connection can delete or purge an exclusive queue. */
  isProtected: ({exclusive}) => exclusive === true,
  describeLoss(items) {
    const counts = items.map((queue) => countOf(queue))
    const nonEmpty = counts.filter((each) => each !== 'unknown').filter((each) => each > 0)
    const unknown = counts.filter((each) => each === 'unknown')
    const total = nonEmpty.reduce((sum, each) => sum + each, 0)
    const describeGroup = (group: unknown[], contents: string) =>
      group.length > 0 && `${formatCount(group.length)} of them ${selectPlural(group, 'holds', 'hold')} ${contents}.`
    const sentences = [
      describeGroup(nonEmpty, formatQuantity(total, 'message')),
      describeGroup(unknown, describeMessages('unknown')),
    ]
    return sentences.filter(Boolean).join(' ')
  },
  findBlocker(items) {
    const staleNames = items.filter(queues.hasStaleCounts).map(({name}) => `'${name}'`)
    if (isLossAllowed || staleNames.length === 0 || !selection?.conditions.some(excludesUsedQueues)) return undefined
    const names = formatList(staleNames, 5)
    const pronoun = selectPlural(staleNames, 'it', 'them')
    const cause = items.find((queue) => queue[countsFromStatistics])?.[countsFromStatistics]
    if (cause)
      return `${cause === 'always' ? 'Before RabbitMQ 3.8' : 'While a queue is unresponsive'}, counts are stale, so ${names} may hold more messages than reported. Add --allow-data-loss to include ${pronoun}.`
    const predicate = selectPlural(staleNames, 'is a quorum queue or a stream', 'are quorum queues or streams')
    return `${names} ${predicate}, and may hold more messages than reported. Add --allow-data-loss to include ${pronoun}, or --where type=classic to exclude ${pronoun}.`
  },
})
