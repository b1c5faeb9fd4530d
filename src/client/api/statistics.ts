import {HttpError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'

/** Deletes the statistics that a node keeps for the management plugin. */
export const reset = (client: HttpClient, node: string) => client.delete(path`/reset/${node}`)

export const resetAll = (client: HttpClient) => client.delete('/reset')

/**
 * The query that has the broker leave its statistics alone. That is faster, and works also after they have ended on a node,
 * when the broker answers 500 to every request for them.
 */
export const noStatistics = {disable_stats: 'true'} as const

/** The same for queues, with the numbers of their messages. It takes a tenth of the time. */
export const withoutStatistics = {...noStatistics, enable_queue_totals: 'true'} as const

/** Whether all nodes collect statistics. The process that does it can end for good while its node works (seen on 3.10.8). */
export async function areCollected(client: HttpClient): Promise<boolean> {
  try {
    await client.get('/overview', {columns: 'queue_totals'})
    return true
  } catch (error) {
    if (HttpError.is(error, 500)) return false
    throw error
  }
}
