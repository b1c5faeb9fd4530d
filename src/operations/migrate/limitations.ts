import {findListeners} from '../../client/api/cluster.ts'
import * as environment from '../../client/api/nodes/environment.ts'
import {parseTermination} from '../../client/api/shovels.ts'
import {nodeSupports} from '../../client/api/versions.ts'
import {hiddenReason} from '../../client/exit_reason.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {exchange} from '../definitions/kinds/index.ts'
import type {DefinitionItem} from '../definitions/kinds/kind.ts'
import {describeItemWithVhost} from '../definitions/load/naming.ts'
import type {ClusterClients} from './sides.ts'

/** Exchange types that store messages themselves, where no shovel can reach them. */
const storingExchangeTypes: Readonly<Partial<Record<string, string>>> = {
  'x-delayed-message': 'its delayed messages stay on the old cluster until they are due',
  'x-recent-history': 'its history stays on the old cluster',
}

/**
 * Returns warnings, without full stops, about messages that shovels cannot move, other than those of streams:
 * `leftBehind` stay on the old cluster, and `blocking` are too large for the new one.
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
 * Turns the `reason` for a shovel's termination into a clause. For a message above the destination's
 * `max_message_size`, the broker sometimes reports only `noproc` or `hiddenReason`, so that text names the limit as a possible cause.
 */
export async function explainShovelFailure(destination: HttpClient, reason: string): Promise<string> {
  const termination = parseTermination(reason)
  if (termination.cause === 'messageTooLarge')
    return `a message of ${termination.messageBytes} bytes exceeds the max_message_size of ${formatLimit(termination.maxBytes)} of the destination`
  if (termination.cause === 'other' && reason !== hiddenReason) return reason
  const configuredLimit = formatLimit(await fetchMaxMessageBytes(destination))
  if (reason === hiddenReason)
    return `${reason}. One cause is a message above the max_message_size of ${configuredLimit} of the destination`
  return `the destination has closed the channel, for example because a message exceeds its max_message_size of ${configuredLimit}`
}

const mebibyte = 1024 ** 2

/** The text always has the bytes, because `rabbitmq.conf` takes that unit. */
const formatLimit = (bytes: number): string =>
  bytes % mebibyte === 0 ? `${bytes / mebibyte} MiB (${bytes} bytes)` : `${bytes} bytes`

/** @see https://www.rabbitmq.com/docs/configure#config-items */
async function fetchMaxMessageBytes(client: HttpClient): Promise<number> {
  const configured = await environment.findSetting(client, 'max_message_size')
  if (configured !== undefined) return Number(configured)
  return ((await nodeSupports(client, 'smallDefaultMessageSize')) ? 16 : 128) * mebibyte
}
