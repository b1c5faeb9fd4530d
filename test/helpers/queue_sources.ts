import {management} from './management.ts'
import {omittedQueues} from './network.ts'

type Fields = Record<string, unknown>

/** Like the API, returns only the requested columns. */
const selectColumns = (queue: Fields, columns: string[]) =>
  Object.fromEntries(Object.entries(queue).filter(([field]) => columns.some((name) => name.split('.')[0] === field)))

/**
 * Mocks the listings of the virtual host `orders`, whole or filtered by name.
 *
 * @param current what the metadata store and the queues report
 * @param statistics the successive states of the statistics; the last one remains
 * @returns the source of each listing so far, except for the metadata request that accompanies one for totals
 */
export function mockQueueSources(current: Fields[], ...statistics: Fields[][]): string[] {
  const sources: string[] = []
  omittedQueues.push(
    ...current.map((queue) => selectColumns(queue, ['name', 'type', 'state', 'node', 'members', 'online'])),
  )
  const nextStatistics = () => (statistics.length > 1 ? statistics.shift() : statistics[0])
  management()
    .persist()
    .get(/^\/api\/queues\/orders\/[^/]+$/)
    .query({columns: 'consumer_details'})
    .optionally()
    .reply(200, {consumer_details: []})
  management()
    .persist()
    .get(/^\/api\/queues\/orders\/[^/]+$/)
    .query((query) => !query.disable_stats)
    .optionally()
    .reply(200, ({url}: Request) => nextStatistics()?.find(({name}) => url.includes(`/orders/${name}?`)) ?? {})
  // Like 3.10.8, which has counts only in a listing.
  management()
    .persist()
    .get(/^\/api\/queues\/orders\/[^/]+$/)
    .query(({enable_queue_totals: hasTotals}) => hasTotals === 'true')
    .optionally()
    .reply(200, {type: 'classic', state: 'running'})
  management()
    .persist()
    .get('/api/queues/orders')
    .query(true)
    .reply(200, (request: Request) => {
      const query = new URL(request.url).searchParams
      const source = query.has('enable_queue_totals')
        ? 'totals'
        : query.has('disable_stats')
          ? 'metadata'
          : 'statistics'
      sources.push(source)
      const queues = source === 'statistics' ? nextStatistics() : current
      const items = queues?.map((queue) => selectColumns(queue, String(query.get('columns')).split(',')))
      return query.has('page') ? {items} : items
    })
  return sources
}
