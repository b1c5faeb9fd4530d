import {ignoreStatus} from '../../../lib/errors.js'
import type {HttpClient} from '../../http/client.js'
import {path} from '../../http/path.js'

/** An item of `GET /api/connections/{name}/sessions`. Each outgoing link is a consumer. */
interface Session {
  outgoing_links: {queue_name: string}[]
}

/**
 * Lists the queue of each consumer of an AMQP 1.0 connection: `GET /api/connections/{name}/sessions`. Returns an empty
 * array if the connection has closed, and before RabbitMQ 4.1, which lacks the endpoint.
 *
 * @see https://github.com/rabbitmq/rabbitmq-server/pull/12670
 */
export async function listConsumedQueues(client: HttpClient, connection: string): Promise<string[]> {
  const request = client.list<Session>(path`/connections/${connection}/sessions`, {}, {outgoing_links: 'list'})
  const sessions = (await request.catch(ignoreStatus(404))) ?? []
  return sessions.flatMap((session) => session.outgoing_links.map((link) => link.queue_name))
}
