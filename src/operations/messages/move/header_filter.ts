import {propertyNames, type ReceivedMessage} from '../../../client/api/messages/index.ts'
import {getProperties} from '../../../client/api/messages/losses.ts'
import {getStatistics} from '../../../client/api/queues/statistics.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {ToolError} from '../../../lib/errors.ts'
import {isSameJson, type Json, type JsonObject} from '../../../lib/json.ts'
import type {Queue} from '../../../model/queue.ts'
import type {Retention} from '../../../model/retention.ts'
import {findOverflows} from '../../../model/risks/arrivals.ts'
import type {ResourceRef} from '../../state/counts.ts'
import type {Backlog} from './backlog.ts'
import {maxSampleSize} from './sample.ts'

/** Selects the messages in which every named header has one of its values. */
export type HeaderFilter = ReadonlyMap<string, readonly Json[]>

/**
 * Returns the arguments with which a binding of a headers exchange matches all of these headers. With `x-match: all`, the
 * broker would ignore those that start with `x-`. Requires RabbitMQ 3.10.
 *
 * @see https://www.rabbitmq.com/tutorials/amqp-concepts#exchange-headers
 */
export const toMatchArguments = (headers: JsonObject): JsonObject => ({...headers, 'x-match': 'all-with-x'})

/** Lists every combination of header values that a filter selects. */
export function listCombinations(filter: HeaderFilter): JsonObject[] {
  let combinations: JsonObject[] = [{}]
  for (const [name, values] of filter)
    combinations = combinations.flatMap((headers) => values.map((value) => ({...headers, [name]: value})))
  return combinations
}

/** Returns the messages that a filter selects, or all if there is none. */
export const selectMessages = (messages: readonly ReceivedMessage[], filter: HeaderFilter = new Map()) =>
  messages.filter((message) => {
    const {headers = {}} = getProperties(message)
    return [...filter].every(([name, values]) => values.some((value) => isSameJson(headers[name], value)))
  })

/**
 * Checks that no name in a filter is a property of the messages, such as `message_id`, which no binding can match. A header
 * can have the name of a property, as Symfony's `type` has, so only the sample can tell.
 *
 * @throws ToolError (2) if one is
 */
export async function assertSelectsHeaders(filter: HeaderFilter, {fetchSample}: Backlog): Promise<void> {
  for (const name of [...filter.keys()].filter((each) => propertyNames.includes(each))) {
    const properties = (await fetchSample()).messages.map(getProperties)
    if (properties.some((each) => name in each) && !properties.some(({headers = {}}) => name in headers))
      throw new ToolError(
        `nothing was moved: ${name} is a property of these messages, and --header selects only by headers. Choose a header that get_messages shows. To search all messages for such a header anyway, add --allow-data-loss.`,
        'differs',
      )
  }
}

/** Returns a name in a filter that no message of the sample has as a header, and that is therefore probably mistyped. */
export async function findUnknownHeader(filter: HeaderFilter, {fetchSample}: Backlog): Promise<string | undefined> {
  const headers = (await fetchSample()).messages.map((message) => getProperties(message).headers ?? {})
  return filter.keys().find((name) => !headers.some((each) => Object.hasOwn(each, name)))
}

/** Counts the matches among the `total` messages of a move, or returns `undefined` if the sample cannot have them all. */
export async function countSelected(
  filter: HeaderFilter,
  backlog: Backlog,
  total: number,
): Promise<number | undefined> {
  const sample = total <= maxSampleSize(backlog) ? await backlog.fetchSample() : undefined
  return sample?.isComplete ? selectMessages(sample.messages, filter).length : undefined
}

/** What the checks before a move assume that --header selects, because the real volume is known only afterwards. */
export const smallestSelection = {messages: 1, bytes: 0}

/**
 * Checks that the source queue has room to take back the messages that --header does not select. It may hold more than its
 * length limit if the limit was lowered, or if it is a quorum queue, which enforces the limit late. Sizes are estimated from
 * `GET /api/queues/{vhost}/{name}`.
 *
 * @param messages the largest number of messages that may return to the source
 * @throws ToolError (2) if they may not fit
 */
export async function assertUnselectedFit(
  client: HttpClient,
  source: ResourceRef,
  retention: Retention,
  messages: number,
) {
  const statistics = Number.isFinite(retention.limit('max-length-bytes'))
    ? await getStatistics<Partial<Queue>>(client, source, {columns: 'messages,message_bytes'})
    : {}
  const estimate = (messages * Number(statistics.message_bytes)) / Number(statistics.messages)
  const bytes = Number.isFinite(estimate) ? estimate : 'unknown'
  // An unknown size is no reason to refuse: it is measured before the messages return, and they stay staged if need be.
  const overflow = findOverflows(retention, {messages, bytes}).find(
    ({cause}) => cause === 'max-length' || bytes !== 'unknown',
  )
  if (overflow)
    throw new ToolError(
      `nothing was moved: '${source.name}' is over its ${overflow.cause}, so the messages that --header does not select may not fit back in. Raise that limit, or move all messages to another queue first.`,
      'differs',
    )
}
