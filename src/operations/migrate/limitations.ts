import {findListeners} from '../../client/api/cluster.js'
import * as environment from '../../client/api/nodes/environment.js'
import {parseTermination} from '../../client/api/shovels.js'
import {nodeSupports} from '../../client/api/versions.js'
import type {HttpClient} from '../../client/http/client.js'
import {exchange} from '../definitions/kinds/index.js'
import type {DefinitionItem} from '../definitions/kinds/kind.js'
import {describeItemWithVhost} from '../definitions/load/naming.js'
import type {ClusterClients} from './sides.js'

/** Exchange types that store messages themselves, where no shovel can reach them. */
const storingExchangeTypes: Readonly<Partial<Record<string, string>>> = {
  'x-delayed-message': 'its delayed messages stay on the old cluster until they are due',
  'x-recent-history': 'its history stays on the old cluster',
}

/**
 * Returns warnings, without full stops, about messages that the migration's shovels cannot move. Streams are not covered.
 *
 * @param oldItems the definitions of the old cluster
 * @returns `leftBehind` for messages that stay on the old cluster, such as retained MQTT messages, and `blocking` for those
 *   that are too large for the new cluster, and so would block a shovel
 */
export async function listLimitations(
  clusters: ClusterClients,
  oldItems: readonly DefinitionItem[],
): Promise<{leftBehind: string[]; blocking: string[]}> {
  const [listeners = [], oldLimit, newLimit] = await Promise.all([
    findListeners(clusters.old),
    fetchMaxMessageBytes(clusters.old),
    fetchMaxMessageBytes(clusters.new),
  ])
  const leftBehind = oldItems.flatMap(({kind, item}) => {
    const limitation = kind === exchange ? storingExchangeTypes[String(item.type)] : undefined
    return limitation ? [`${describeItemWithVhost({kind, item})} is of type ${item.type}: ${limitation}`] : []
  })
  if (listeners.some(({protocol}) => protocol.includes('mqtt')))
    leftBehind.push(
      'retained MQTT messages stay on the old cluster, and the API does not show them: publish them again on the new one',
    )
  const blocking: string[] = []
  if (newLimit < oldLimit)
    blocking.push(
      `the new cluster rejects messages above ${formatLimit(newLimit)}, and such a message blocks its queue: if you have any, raise max_message_size to the ${formatLimit(oldLimit)} of the old cluster`,
    )
  return {leftBehind, blocking}
}

/**
 * Turns the broker's `reason` for a shovel's termination into a readable clause. For a message above `max_message_size`,
 * 4.2.5 sometimes reports only `noproc`, so the text for `noproc` names that limit as a possible cause.
 *
 * @param destination the cluster that the shovel publishes to
 */
export async function explainShovelFailure(destination: HttpClient, reason: string): Promise<string> {
  const termination = parseTermination(reason)
  if (termination.cause === 'messageTooLarge')
    return `a message of ${termination.messageBytes} bytes exceeds the max_message_size of ${formatLimit(termination.maxBytes)} of the destination`
  if (termination.cause === 'other') return reason
  const configuredLimit = formatLimit(await fetchMaxMessageBytes(destination))
  return `the destination has closed the channel, for example because a message exceeds its max_message_size of ${configuredLimit}`
}

const mebibyte = 1024 ** 2

/** Formats a size limit. The text always has the bytes, because `rabbitmq.conf` takes that unit. */
const formatLimit = (bytes: number): string =>
  bytes % mebibyte === 0 ? `${bytes / mebibyte} MiB (${bytes} bytes)` : `${bytes} bytes`

/**
 * Fetches `max_message_size` in bytes from the serving node: `GET /api/config/effective`. Falls back on the default of
 * its version.
 *
 * @see https://www.rabbitmq.com/docs/configure#config-items
 */
async function fetchMaxMessageBytes(client: HttpClient): Promise<number> {
  const configured = await environment.findSetting(client, 'max_message_size')
  if (configured !== undefined) return Number(configured)
  return ((await nodeSupports(client, 'smallDefaultMessageSize')) ? 16 : 128) * mebibyte
}
