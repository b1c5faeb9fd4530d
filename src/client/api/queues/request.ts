import {escapePattern} from '../../../lib/text.ts'
import type {Queue} from '../../../model/queue.ts'
import {totalFields} from '../../../model/queue_counts.ts'
import {keyOf} from '../../../model/topology.ts'
import type {HttpClient} from '../../http/client.ts'
import {normalizeQueue} from './single.ts'

/** Selects the queue with a name, or up to 500 queues whose names start with a prefix. */
export interface NameFilter {
  name?: string
  prefix?: string
}

/** Whether `fields` include a message count, which `GET /api/queues` can return without statistics. */
export const hasCounts = (fields: readonly string[]) => totalFields.some((field) => fields.includes(field))

/** Sends one `GET /api/queues[/{vhost}]`. Each call selects the same queues, but can read different fields. */
export type QueueRequest = (
  columns: readonly string[],
  query: Record<string, string>,
  sender?: HttpClient,
) => Promise<Queue[]>

/** Builds the query parameters of `GET /api/queues`: `query`, plus a `columns` parameter without duplicates. */
export const toQuery = (columns: readonly string[], query: object) => ({
  columns: [...new Set(columns)].join(),
  ...query,
})

/** Creates a function that sends `GET /api/queues[/{vhost}]` for the queues that a filter selects. */
export const createRequest =
  (client: HttpClient, path: string, {name, prefix = name}: NameFilter = {}): QueueRequest =>
  async (columns, sourceQuery, sender = client) => {
    const query = toQuery(columns, sourceQuery)
    // The rows are sorted later, and sorting takes 3.10.8 up to half of the request's time.
    if (prefix === undefined)
      return (await sender.list<Queue>(path, {...query, sort: ''}, queueShape)).map(normalizeQueue)
    const pattern = `^${escapePattern(prefix)}${name === undefined ? '' : '$'}`
    const filter = {name: pattern, use_regex: 'true', page: '1', page_size: '500'}
    const {items} = await sender.get<{items: Queue[]}>(path, {...query, ...filter}, {items: 'list'})
    // The broker's name filter is case-insensitive.
    return items
      .filter((queue) => (name === undefined ? queue.name.startsWith(prefix) : queue.name === name))
      .map(normalizeQueue)
  }

export const queueShape = {name: 'string', vhost: 'string', type: 'string?'} as const

/** The fields that show whether a queue is deleted when its client leaves. */
export const lifetimeFields = ['exclusive', 'auto_delete']

/** Indexes queues by virtual host and name (`keyOf`). */
export const indexByKey = (queues: readonly Queue[]) => new Map(queues.map((queue) => [keyOf(queue), queue]))

/** Whether an item of `GET /api/queues` is deleted when its client leaves. */
export const isTiedToClient = (queue: Partial<Queue>) => Boolean(queue.exclusive || queue.auto_delete)
