import {HttpError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import type {Binding} from './bindings.js'
import {ifThere} from './broker_errors.js'
import type {Consumer} from './consumers.js'
import * as queues from './queues.js'
import {lastMinute, type Rates, type SeenQueue} from './recent.js'

/** A queue with its replicas, its consumers and its last minute. */
export type QueueDetails = Omit<SeenQueue, 'message_stats'> & {
  consumer_details?: Consumer[]
  message_stats?: Rates<'publish' | 'deliver_get' | 'ack'>
  /** Without that of the default exchange, which every queue has. */
  bindings: Binding[]
}

const definition = ['vhost', 'name', 'type', 'state', 'durable', 'exclusive', 'auto_delete', 'arguments']
const totals = ['messages', 'messages_ready', 'messages_unacknowledged']
const statistics = [
  ...['node', 'leader', 'members', 'online', 'slave_nodes', 'synchronised_slave_nodes', 'consumers', 'memory'],
  // Only the statistics have the counts of a stream.
  ...totals,
  ...['message_bytes', 'consumer_details', 'messages_details.samples', 'message_stats.publish_details.avg_rate'],
  ...['publish', 'deliver_get', 'ack'].map((name) => `message_stats.${name}_details.rate`),
]

/**
 * @throws ToolError (65) if there is no such queue, or (77) if it may be hidden from the user; QueueUnavailable before 3.13, which
 *   has neither the details nor the bindings of a queue whose node is down
 */
export async function getDetails(client: HttpClient, vhost: string, name: string): Promise<QueueDetails> {
  const queue = await ifThere(queues.find(client, vhost, name, [...definition, ...totals]))
  if (!queue) throw await queues.missingHere(client, vhost, name)
  const {message_stats: _, ...now} = queue
  const query = {...lastMinute, columns: statistics.join()}
  const [more, bindings] = await Promise.all([
    client.get<Partial<QueueDetails>>(path`/queues/${vhost}/${name}`, query).catch(async (error) => {
      throw HttpError.is(error, 404) ? await queues.explainNotFound(client, vhost, name) : error
    }),
    client.list<Binding>(path`/queues/${vhost}/${name}/bindings`),
  ])
  return {...more, ...now, bindings: bindings.filter(({source}) => source !== '')}
}
