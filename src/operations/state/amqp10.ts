import {isAmqp10Client, listRemaining} from '../../client/api/connections/index.ts'
import {type Consumer, listHidden} from '../../client/api/consumers.ts'
import * as session from '../../client/api/session/index.ts'
import {hasStatistics} from '../../client/api/statistics.ts'
import {clusterSupports, nodeSupports} from '../../client/api/versions.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {HttpError, ignoreError, StatisticsDisabled, ToolError} from '../../lib/errors.ts'
import type {ResourceRef} from './counts.ts'

// A queue does not report the protocol of its messages, and a peek returns them converted. So the only sign of AMQP 1.0
// messages is a connected client.

const consequence = 'their messages would lose subject, to and other properties in the conversion to AMQP 0-9-1'

/** An AMQP 1.0 consumer has no channel, and the handle of its link as its tag (rabbit_amqp_session.erl, 4.0.5 to 4.4.2). */
const isAmqp10Consumer = ({consumer_tag: tag, channel_details: channel}: Consumer): boolean =>
  channel.name === undefined && /^\d+$/.test(tag)

/**
 * Lists the virtual hosts in which the user sees AMQP 1.0 clients: `GET /api[/vhosts/{vhost}]/connections`, and `listHidden`.
 * If the API does not show the clients' protocols, it only warns: a refusal would stop every move on such a broker.
 *
 * @param vhost `undefined` for all virtual hosts
 * @param newest the cluster with the highest version that the clients will publish to, such as the new cluster of a
 *   migration. The list is empty unless it supports AMQP 1.0 natively.
 */
export async function listAmqp10Vhosts(client: HttpClient, vhost?: string, newest = client): Promise<string[]> {
  if (!(await nodeSupports(newest, 'nativeAmqp10'))) return []
  const connections = await listRemaining(client, ['vhost', 'protocol'], vhost).catch(ignoreError(HttpError))
  if (!connections || (connections.some(({protocol}) => protocol === undefined) && !(await hasStatistics(client))))
    client.warn(`the API does not show whether there are AMQP 1.0 clients: if so, ${consequence}.`)
  const names = new Set(connections?.filter(isAmqp10Client).map((connection) => connection.vhost))
  const hidden = (await Array.fromAsync(listHidden(client, vhost)).catch(ignoreError(StatisticsDisabled))) ?? []
  return [...names.union(new Set(hidden.filter(isAmqp10Consumer).flatMap(({queue}) => queue.vhost ?? [])))]
}

/** Says, as a clause, that reading the messages of a virtual host with AMQP 0-9-1 would alter them. */
export const describeAmqp10Loss = (vhost: string): string => `vhost '${vhost}' has AMQP 1.0 clients, and ${consequence}`

const observationsByClient = new WeakMap<HttpClient, Map<string, Promise<boolean>>>()

/** Whether `listAmqp10Vhosts` lists a virtual host. Cached, so that all shovels of a move follow its check. */
export function hasAmqp10Clients(client: HttpClient, vhost: string): Promise<boolean> {
  const observations = observationsByClient.getOrInsertComputed(client.unguarded, () => new Map())
  const observation = observations.getOrInsertComputed(
    vhost,
    async () => (await listAmqp10Vhosts(client, vhost)).length > 0,
  )
  observation.catch(() => observations.delete(vhost))
  return observation
}

/**
 * Says, as a clause, why shovels cannot use the protocol `local`, which converts no message; `undefined` if they can. Such a
 * shovel logs in, which works without storing a password only for an internal user.
 */
export async function findLocalShovelObstacle(client: HttpClient): Promise<string | undefined> {
  if (!(await clusterSupports(client, 'localShovels'))) return 'rmqctl can avoid that only from RabbitMQ 4.2.1 on'
  return (await session.isExternal(client)) ? 'rmqctl can avoid that only as an internal user' : undefined
}

/**
 * Checks that a move is not known to alter AMQP 1.0 messages. Call it with the client of the move.
 *
 * @throws ToolError (2)
 */
export async function assertKeepsAmqp10Messages(
  client: HttpClient,
  {source: {vhost}, total, isLossAllowed}: {source: ResourceRef; total: number; isLossAllowed: boolean},
): Promise<void> {
  if (total === 0 || isLossAllowed || !(await hasAmqp10Clients(client, vhost))) return
  const obstacle = await findLocalShovelObstacle(client)
  if (!obstacle) return
  throw new ToolError(
    `nothing was moved: ${describeAmqp10Loss(vhost)}; ${obstacle}. Move them with an AMQP 1.0 client, or accept that with --allow-data-loss.`,
    'differs',
  )
}
