import {fetchListedCounts} from '../../client/api/consumers.ts'
import * as queues from '../../client/api/queues/index.ts'
import * as session from '../../client/api/session/index.ts'
import {withZeroRates} from '../../client/api/statistics.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {prefetch} from '../../lib/parallel.ts'

/**
 * Lists queues, and adds what `queueColumns` need but `GET /api/queues` omits: new consumers, rates of 0 and leaders.
 *
 * @param vhost `undefined` for all virtual hosts
 * @param list calls `queues.list` with these fields and options
 */
export async function listQueueItems(
  client: HttpClient,
  vhost: string | undefined,
  fields: string[],
  list: (fields: string[], options: {countsConsumers: boolean}) => Promise<queues.Queue[]>,
): Promise<queues.Queue[]> {
  const listedCounts = fields.includes('consumers') && prefetch(fetchListedCounts(client, vhost))
  const countsConsumers = listedCounts !== false && session.canMonitor(await session.whoami(client))
  const listed = await list(vhost === undefined ? [...fields, 'vhost'] : fields, {countsConsumers})
  const withRates = await withZeroRates(client, listed, fields, 'consumers')
  return queues.withLeaders(client, listedCounts ? withRates.map(await listedCounts) : withRates, fields)
}
