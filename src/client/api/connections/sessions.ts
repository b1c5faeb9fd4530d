import {ignoreStatus} from '../../../lib/errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'

/** An item of `GET /api/connections/{name}/sessions`. Each outgoing link is a consumer, and each incoming one a publisher. */
interface Session {
  outgoing_links: {queue_name: string}[]
  incoming_links: {target_address: string | null}[]
}

async function listSessions(client: HttpClient, connection: string): Promise<Session[]> {
  const request = client.list<Session>(path`/connections/${connection}/sessions`, {}, {outgoing_links: 'list'})
  return (await request.catch(ignoreStatus(404))) ?? []
}

/**
 * Lists the queue of each consumer of an AMQP 1.0 connection: `GET /api/connections/{name}/sessions`. Returns an empty
 * array if the connection has closed, and before RabbitMQ 4.1, which lacks the endpoint.
 *
 * @see https://github.com/rabbitmq/rabbitmq-server/pull/12670
 */
export async function listConsumedQueues(client: HttpClient, connection: string): Promise<string[]> {
  const sessions = await listSessions(client, connection)
  return sessions.flatMap((session) => session.outgoing_links.map((link) => link.queue_name))
}

/** Like `listConsumedQueues`, for the address of each publisher. It is `null` if each message has its own. */
export async function listTargetAddresses(client: HttpClient, connection: string): Promise<(string | null)[]> {
  const sessions = await listSessions(client, connection)
  return sessions.flatMap((session) => session.incoming_links.map((link) => link.target_address))
}
