/** Merges the current fields of queues with the fields that only their statistics have. */

import {ignoreError, TimedOut} from '../../../lib/errors.ts'
import type {Queue} from '../../../model/queue.ts'
import {
  availabilityFields,
  isAvailable,
  mqttQos0Type,
  totalFields,
  withOutageState,
} from '../../../model/queue_counts.ts'
import {keyOf} from '../../../model/topology.ts'
import {selectFields, statisticsDelayMs} from '../../data_sources.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import {awaitNewObjects} from '../new_objects.ts'
import {withEffectivePolicies} from '../policies/rules.ts'
import {assertStatistics, hasStatistics, noStatistics} from '../statistics.ts'
import {hasCounts, indexByKey, isTiedToClient, lifetimeFields, type QueueRequest, toQuery} from './request.ts'
import {normalizeQueue} from './single.ts'
import {listWithTotals} from './totals.ts'

/**
 * Returns the `availabilityFields` if `fields` include a message count, because the counts of a queue that is down are
 * unknown. They need no statistics, and the broker may omit some of them.
 */
export const listOptionalFields = (fields: readonly string[]) => (hasCounts(fields) ? availabilityFields : [])

const policyFields = ['operator_policy', 'effective_policy_definition']
/** The fields that a running queue reports on every version. */
const selfReportedFields = ['vhost', 'name', 'type', 'state', 'durable', ...totalFields]
const pollIntervalMs = 500

const hasPolicyFields = (fields: readonly string[]) => fields.some((field) => policyFields.includes(field))

/** Adds the fields that `withEffectivePolicies` needs, if `fields` include one of the `policyFields`. */
export const addPolicyFields = (fields: readonly string[]) =>
  hasPolicyFields(fields) ? [...fields, ...policyFields, 'policy', 'vhost', 'type'] : fields

interface SourceOptions {
  /** As in `ListOptions`. */
  isForDisplay?: boolean
  /** As in `ListOptions`. */
  countsConsumers?: boolean
  /** The path of the listing, such as `/queues`. It is absent if the request is for a single queue. */
  listPath?: string
}

type StatisticsByKey = Map<string, Queue>

/**
 * Lists queues with each field from its most current source: `GET /api/queues[/{vhost}[/{name}]]`. It reads the
 * statistics only if a field needs them, and then waits up to about ten seconds for those of new queues.
 *
 * @throws StatisticsDisabled (69) if statistics are disabled, and only they have one of the fields
 */
export async function listWithStatistics(
  client: HttpClient,
  request: QueueRequest,
  fields: readonly string[],
  options: SourceOptions,
): Promise<Queue[]> {
  const sources = new QueueSources(client, request, fields, options)
  const {statisticsField} = sources
  const [current, prefetched] = await Promise.all([
    sources.fetchCurrent(),
    statisticsField ? sources.fetchStatistics() : undefined,
  ])
  const hasIncompleteQueue = current.some(sources.isIncomplete)
  // After the wait of `wait_for_statistics`, both responses are outdated.
  if (hasIncompleteQueue && (await client.awaitStatistics()))
    return listWithStatistics(client, request, fields, options)
  if (!statisticsField && !hasIncompleteQueue) return current

  const statistics = prefetched ?? (await sources.fetchStatistics())
  const merged = mergeStatistics(current, statistics)
  if (statisticsField && merged.length > 0 && !merged.some(hasFirstStatistics))
    await assertStatistics(client, `the field ${statisticsField} of queues`)
  if (sources.selectPending(current, statistics).length === 0 || !(await hasStatistics(client))) return merged

  const completed = client.waitFor('the statistics of new queues', () => sources.awaitPending(current, statistics))
  // When --timeout expires, an incomplete list is better than none.
  return (await completed.catch(ignoreError(TimedOut))) ?? merged
}

/** As soon as a queue has statistics, it has a consumer count. */
const hasFirstStatistics = ({consumers}: Queue) => consumers !== undefined

class QueueSources {
  /** The first requested field that only the statistics have, if any. */
  readonly statisticsField: string | undefined
  /**
   * Whether a queue lacks a requested field that is normally available without statistics, and so needs them after all. For
   * example, only the statistics have the message count of a stream.
   */
  readonly isIncomplete: (queue: Queue) => boolean
  readonly #client: HttpClient
  readonly #request: QueueRequest
  readonly #options: SourceOptions
  readonly #fields: readonly string[]
  readonly #statisticsColumns: readonly string[]

  constructor(client: HttpClient, request: QueueRequest, requestedFields: readonly string[], options: SourceOptions) {
    const fields = addPolicyFields(requestedFields)
    this.statisticsField = selectFields('queues', fields, 'statistics')[0]
    this.isIncomplete = createCompletenessTest(fields)
    this.#client = client
    this.#request = request
    this.#options = options
    this.#fields = fields
    this.#statisticsColumns = [...fields, 'consumers', ...availabilityFields, ...lifetimeFields]
  }

  /** Lists the queues with the fields that need no statistics. */
  async fetchCurrent(): Promise<Queue[]> {
    const fields = this.#fields
    const columns = [...selectFields('queues', fields, 'metadata', 'queue'), ...listOptionalFields(fields)]
    const mayOmitRecords = this.#options.isForDisplay && fields.every((field) => selfReportedFields.includes(field))
    // Reading the metadata store alone is about four times faster than querying the queues (3.10.8 to 4.3.6).
    const mustQueryQueues = selectFields('queues', columns, 'queue').length > 0
    const queues = mustQueryQueues
      ? await listWithTotals(this.#client, this.#request, columns, mayOmitRecords)
      : await this.#request(columns, noStatistics)
    return hasPolicyFields(fields) ? withEffectivePolicies(this.#client, queues) : queues
  }

  async fetchStatistics(): Promise<StatisticsByKey> {
    return indexByKey(await this.#request(this.#statisticsColumns, {}))
  }

  /** Selects the queues that need statistics but have none yet. Deleted queues are absent from `statistics`. */
  selectPending(current: readonly Queue[], statistics: StatisticsByKey): Queue[] {
    const awaited = this.#fields.filter((field) => field !== 'consumers' || !this.#options.countsConsumers)
    const dependent =
      selectFields('queues', awaited, 'statistics').length > 0 ? current : current.filter(this.isIncomplete)
    return mergeStatistics(dependent, statistics).filter(
      (queue) => statistics.has(keyOf(queue)) && this.#isPending(queue),
    )
  }

  /** Waits until new queues have their first statistics, and then fetches the queues in `current` again. */
  async awaitPending(current: readonly Queue[], initial: StatisticsByKey): Promise<Queue[]> {
    const statistics = await awaitNewObjects({
      initial,
      list: () => this.fetchStatistics(),
      selectPending: (latest) => this.selectPending(current, latest),
      isPending: (queue: Queue) => this.#isStillPending(queue),
      intervalMs: pollIntervalMs,
      timeoutMs: statisticsDelayMs,
    })
    // Queues that were declared during the wait would have no statistics either.
    const known = indexByKey(current)
    const refreshed = (await this.fetchCurrent()).filter((queue) => known.has(keyOf(queue)))
    return mergeStatistics(refreshed, statistics)
  }

  #isPending(queue: Queue): boolean {
    if (hasFirstStatistics(queue)) return this.isIncomplete(queue)
    // Clients may declare exclusive and auto-delete queues continuously, so waiting for them would delay every listing.
    return isAvailable(queue) && !isTiedToClient(queue)
  }

  /** Polling one queue is cheaper than a listing. Without a `listPath`, `fetchStatistics` reads only one anyway. */
  async #isStillPending(queue: Queue): Promise<boolean> {
    const {listPath} = this.#options
    if (listPath === undefined) return false
    const suffix = listPath === '/queues' ? path`/${queue.vhost}/${queue.name}` : path`/${queue.name}`
    const query = toQuery(this.#statisticsColumns, {})
    const reported = normalizeQueue(await this.#client.get<Queue>(listPath + suffix, query))
    return isAvailable(reported) && this.#isPending({...reported, ...queue})
  }
}

/** Only the statistics have a stream's counts, its `members` before 3.13, and `effective_policy_definition`. */
function createCompletenessTest(fields: readonly string[]): (queue: Queue) => boolean {
  const expected = [...totalFields, 'effective_policy_definition' as const].filter((field) => fields.includes(field))
  const expectedOfStreams = fields.includes('members') ? [...expected, 'members' as const] : expected
  return (queue) =>
    (queue.type === 'stream' ? expectedOfStreams : expected).some((field) => queue[field] === undefined) &&
    queue.type !== mqttQos0Type &&
    isAvailable(queue)
}

/** Adds statistics to queues, except to those that are unavailable, whose statistics are from before the outage. */
export function mergeStatistics(queues: readonly Queue[], statisticsByKey: StatisticsByKey): Queue[] {
  return queues.map((queue) => {
    const reported = statisticsByKey.get(keyOf(queue))
    if (!reported) return queue
    // The statistics may still have a policy or mirrors that the queue has lost.
    const {policy: _policy, slave_nodes: _mirrors, synchronised_slave_nodes: _synchronised, ...statistics} = reported
    const merged = {...statistics, ...queue}
    if (isAvailable(merged)) return merged
    const availability = Object.fromEntries(availabilityFields.map((field) => [field, merged[field]]))
    return withOutageState({...availability, ...queue})
  })
}
