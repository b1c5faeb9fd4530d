import * as consumers from '../../client/api/consumers.ts'
import {awaitConsumers} from '../../client/api/new_consumers.ts'
import * as queues from '../../client/api/queues/index.ts'
import * as session from '../../client/api/session/index.ts'
import {QueueNotFound} from '../../client/broker_errors.ts'
import {collectionDelayMs, statisticsDelayMs} from '../../client/data_sources.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {clock} from '../../lib/clock.ts'
import {ignoreError, ToolError} from '../../lib/errors.ts'
import {formatCount, formatQuantity} from '../../lib/numbers.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import {formatList, selectPlural} from '../../lib/text.ts'
import {countsFromStatistics} from '../../model/queue.ts'
import {countOf, describeMessages, isAvailable, QueueUnavailable, totalFields} from '../../model/queue_counts.ts'
import {keyOf} from '../../model/topology.ts'
import type {ResourceRef} from '../../operations/state/counts.ts'
import {awaitExactCounts, type IdlePeriod, observeQueues, writeIfIdle} from '../../operations/state/idle_queues.ts'
import type {Io} from '../../output/io.ts'
import {type Condition, limitsConsumers, type Selection} from '../views/conditions.ts'
import {RemovalSkipped, type RemovalTargets} from './revalidate_removal.ts'
import {listSelectable} from './selectable.ts'

type Queue = queues.Queue

const countColumns = /^(?:message(?:s|_bytes)|consumer)/

/** Tells a user at a terminal which queue they may have meant. rabbitmqctl's error has no such hint. */
export async function suggestQueue(client: HttpClient, io: Io, vhost: string, name: string): Promise<void> {
  const error =
    io.stderr.isTTY && (await queues.notFoundErrorWithHint(client, vhost, name).catch(ignoreError(ToolError)))
  if (error) io.warn(`Note: ${error.message}`)
}

/** Whether a condition tests a message or consumer count and accepts 0, as `messages=0` and `consumers<2` do. */
const excludesUsedQueues = ({column, findViolation}: Condition): boolean =>
  countColumns.test(column) && findViolation(0) === undefined

/**
 * Lists the virtual hosts that have a queue with a matching name, so that no queue of another is queried.
 *
 * @throws MissingPermission (77) if the selection would omit one that the user can see to exist
 */
async function listMatchingVhosts(client: HttpClient, conditions: readonly Condition[]): Promise<string[]> {
  const mayMatch = (queue: Queue) =>
    conditions.every(
      ({column, findViolation}) => (column !== 'vhost' && column !== 'name') || !findViolation(queue[column]),
    )
  const list = (vhost: string | undefined) => queues.list(client, vhost, ['vhost', 'name'], {source: 'metadata'})
  const names = new Set<string>()
  for await (const listed of listSelectable(client, 'queues', {list, growsWithTopology: true, conditions}))
    for (const {vhost} of listed.filter(mayMatch)) names.add(vhost)
  return [...names]
}

const withVhost = (listed: Queue[], vhost: string): Queue[] => listed.map((queue) => ({...queue, vhost}))

/** @param onlyVhost `undefined` for all virtual hosts */
function createLister(client: HttpClient, onlyVhost: string | undefined, conditions: readonly Condition[]) {
  let vhostNames = onlyVhost === undefined ? undefined : [onlyVhost]
  const listInVhost = async (vhost: string, fields: string[]) => {
    const listed = await consumers.listQueuesWithCounts(client, vhost, ['type', 'exclusive', ...fields])
    return withVhost(listed, vhost)
  }
  return async (fields: string[]) => {
    vhostNames ??= await listMatchingVhosts(client, conditions)
    return (await mapConcurrently(vhostNames, (vhost) => listInVhost(vhost, fields))).flat()
  }
}

/** Waits until the tested `columns` of quorum queues are current, which takes longer for those from the statistics. */
async function awaitColumns(client: HttpClient, periods: IdlePeriod[], columns: readonly string[]): Promise<void> {
  const current: string[] = [...totalFields, ...(session.canMonitor(await session.whoami(client)) ? ['consumers'] : [])]
  await awaitExactCounts(client, periods, columns.every((column) => current.includes(column)) ? 0 : collectionDelayMs)
}

/**
 * Deletes a quorum queue with --if-empty or --if-unused. The broker does not support these conditions for quorum
 * queues, so rmqctl checks the counts itself. Because the counts lag, it also checks in the queue's Raft log that no
 * client has used the queue meanwhile. A queue with unacknowledged messages is not empty.
 *
 * @returns the queue as last read, or `undefined` if it was not deleted because its Raft state is unknown
 * @throws QueueNotFound (64), or ToolError (69) if it is unavailable, not empty or in use
 */
export async function removeQuorumQueue(
  client: HttpClient,
  {vhost, name}: ResourceRef,
  conditions: readonly queues.DeleteCondition[],
): Promise<Queue | undefined> {
  const [period] = await observeQueues(client, [{vhost, name}])
  if (!period) return undefined
  const columns = conditions.map((condition) => (condition === 'if-empty' ? 'messages' : 'consumers'))
  await awaitColumns(client, [period], columns)
  const fields = ['messages_ready', ...columns]
  const named = await consumers.listNamedQueuesWithCounts(client, vhost, fields, [name])
  const queue = (named ?? (await consumers.listQueuesWithCounts(client, vhost, fields))).find(
    (each) => each.name === name,
  )
  if (!queue) throw new QueueNotFound(name)
  const toRefusal = (reason: string) =>
    new ToolError(`queue '${name}' in vhost '${vhost}' was not deleted: ${reason}.`, 'unavailable')
  for (const column of columns) {
    const count = countOf(queue, column)
    if (count === 'unknown' || queue[countsFromStatistics]) throw new QueueUnavailable(queue)
    if (count > 0) throw toRefusal(`it has ${formatQuantity(count, column === 'messages' ? 'message' : 'consumer')}`)
  }
  if (await writeIfIdle(client, period, (guarded) => queues.remove(guarded, vhost, name, []))) return queue
  throw toRefusal('it was used during the check. Stop its clients, and try again')
}

/**
 * Returns the functions with which a bulk deletion or purge lists and removes queues.
 *
 * The counts of a quorum queue lag, so a condition such as `--where messages=0` could select a queue that is in use.
 * Under such a condition, a quorum queue is removed only if its Raft log shows no activity during the check.
 * --allow-data-loss skips this safeguard.
 */
export function createQueueTargets(
  client: HttpClient,
  flags: {vhost: string; 'all-vhosts'?: boolean; 'allow-data-loss'?: boolean},
  selection: Selection | undefined,
  remove: RemovalTargets<Queue>['remove'],
): RemovalTargets<Queue> {
  const conditions = selection?.conditions ?? []
  const columns = conditions.filter(excludesUsedQueues).map(({column}) => column)
  const needsProof = (queue: Queue) => !flags['allow-data-loss'] && columns.length > 0 && queues.hasStaleCounts(queue)
  const isProvable = (queue: Queue) => queue.type === 'quorum' && !queue[countsFromStatistics]
  const periods = new Map<string, IdlePeriod>()
  const startedAt = clock.now()
  return {
    list: createLister(client, flags['all-vhosts'] ? undefined : flags.vhost, conditions),
    listNamed: (fields, names, vhost = flags.vhost) =>
      consumers.listNamedQueuesWithCounts(client, vhost, ['exclusive', ...fields], names),
    groupOf: (queue) => `${isAvailable(queue) ? queue.type : 'unavailable'} ${queue.vhost}`,
    /** Excludes exclusive queues, which only their own connection can delete or purge. */
    isProtected: ({exclusive}) => exclusive === true,
    describeLoss,
    async inspect(items) {
      const refs = items.filter((queue) => needsProof(queue) && isProvable(queue))
      for (const period of await observeQueues(client, refs)) periods.set(keyOf(period.queue), period)
    },
    findBlocker: (items) =>
      describeStaleCounts(
        items.filter((queue) => needsProof(queue) && !(isProvable(queue) && periods.has(keyOf(queue)))),
        flags['all-vhosts'],
      ),
    async awaitStatistics(items) {
      if (!conditions.some(limitsConsumers)) return false
      // Other users get each queue's own count of consumers, which lags further.
      const delayMs = session.canMonitor(await session.whoami(client)) ? collectionDelayMs : statisticsDelayMs
      const vhostNames = [...new Set(items.map(({vhost}) => vhost))]
      const wait = (vhost: string) => awaitConsumers(client, {kind: 'client', vhost, dueAt: startedAt + delayMs})
      return (await mapConcurrently(vhostNames, wait)).includes(true)
    },
    async settle() {
      if (periods.size > 0) await awaitColumns(client, [...periods.values()], columns)
      return periods.size > 0
    },
    async remove(queue, sender) {
      const period = periods.get(keyOf(queue))
      if (!period) await remove(queue, sender)
      else if (!(await writeIfIdle(sender, period, (guarded) => remove(queue, guarded))))
        throw new RemovalSkipped('it was used during the check: stop its clients, or add --allow-data-loss')
    },
  }
}

function describeLoss(items: readonly Queue[]): string {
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
}

function describeStaleCounts(items: readonly Queue[], isAllVhosts = false): string | undefined {
  if (items.length === 0) return undefined
  const quoted = items.map(({vhost, name}) => (isAllVhosts ? `'${name}' in vhost '${vhost}'` : `'${name}'`))
  const pronoun = selectPlural(items, 'it', 'them')
  const consequence = `${formatList(quoted, 5)} may hold more messages than reported. Add --allow-data-loss to include ${pronoun}`
  const cause = items.find((queue) => queue[countsFromStatistics])?.[countsFromStatistics]
  if (cause)
    return `${cause === 'always' ? 'Before RabbitMQ 3.8' : 'While a queue is unresponsive'}, counts are stale, so ${consequence}.`
  if (items.every(({type}) => type === 'stream'))
    return `The counts of streams are stale, so ${consequence}, or --where 'type!=stream' to exclude ${pronoun}.`
  return `Without the Raft state, which needs RabbitMQ 3.13.7 and running replicas, ${consequence}, or --where type=classic to exclude ${pronoun}.`
}
