import {translateStatus} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import type {Binding} from './bindings.js'
import {ignoreNotFound} from './broker_errors.js'
import type {Consumer} from './consumers.js'
import {lastMinuteQuery, type QueueSnapshot, type RateStats} from './history.js'
import {isAvailable} from './queue_counts.js'
import * as queues from './queues.js'

/** A queue with its replicas, consumers, bindings and last minute of statistics. */
export type QueueDetails = Omit<QueueSnapshot, 'message_stats'> & {
  consumer_details?: Consumer[]
  message_stats?: RateStats<'publish' | 'deliver_get' | 'ack'>
  /** Excludes the implicit binding from the default exchange. */
  bindings: Binding[]
}

const definitionFields = ['vhost', 'name', 'type', 'state', 'node', 'durable', 'exclusive', 'auto_delete', 'arguments']
const totalFields = ['messages', 'messages_ready', 'messages_unacknowledged']
const statisticsFields = [
  ...['node', 'leader', 'members', 'online', 'slave_nodes', 'synchronised_slave_nodes', 'consumers', 'memory'],
  // Only the statistics have the counts of a stream.
  ...totalFields,
  ...[
    'message_bytes',
    'messages_dlx',
    'consumer_details',
    'messages_details.samples',
    'message_stats.publish_details.avg_rate',
  ],
  ...['publish', 'deliver_get', 'ack'].map((name) => `message_stats.${name}_details.rate`),
]

/**
 * Fetches a queue with its consumers, bindings and last minute of statistics: `GET /api/queues/{vhost}/{name}` and
 * `…/bindings`, with current counts from `GET /api/queues/{vhost}`. Rates are messages per second.
 *
 * @throws ToolError (65) if the queue does not exist, (77) if the user may lack access to it
 * @throws QueueUnavailable (69) before 3.13, which returns neither the details nor the bindings of a queue whose node
 *   is down
 */
export async function getDetails(client: HttpClient, vhost: string, name: string): Promise<QueueDetails> {
  const queue = await ignoreNotFound(queues.find(client, vhost, name, [...definitionFields, ...totalFields]))
  if (!queue) throw await queues.notFoundErrorWithHint(client, vhost, name)
  const {message_stats: _, ...live} = queue
  const query = {...lastMinuteQuery, columns: statisticsFields.join()}
  const explainNotFound = translateStatus({404: () => queues.explainNotFound(client, vhost, name)})
  const [statistics, bindings] = await Promise.all([
    client.get<Partial<QueueDetails>>(path`/queues/${vhost}/${name}`, query).catch(explainNotFound),
    client.list<Binding>(path`/queues/${vhost}/${name}/bindings`),
  ])
  const details = {...statistics, ...live, bindings: bindings.filter(({source}) => source !== '')}
  if (isAvailable(details)) return details
  // The statistics keep the last values from before the outage.
  const isKept = ([field]: [string, unknown]) => !/^(messages?_|messages$|consumer|memory)/.test(field)
  return Object.fromEntries(Object.entries(details).filter(isKept)) as QueueDetails
}
