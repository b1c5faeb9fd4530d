import type {NamedPolicy} from '../../../client/api/policies.js'
import type {Queue} from '../../../client/api/queue.js'
import type {ExchangeSnapshot, Snapshot} from '../../../client/api/snapshot.js'
import type {JsonObject} from '../../../lib/json.js'
import type {Context} from '../../../output/context.js'
import {loadDesiredState} from './reader.js'

/**
 * Reads definitions files as a snapshot of a cluster without nodes or clients.
 *
 * @param defaultVersion the RabbitMQ version to assume if the files do not state one
 * @throws ToolError (65) if a file is unreadable or invalid
 */
export async function readSnapshot(
  context: Context,
  files: readonly string[],
  defaultVersion: string,
): Promise<Snapshot> {
  const options = {context, defaultVhost: '/', isValidationOnly: true}
  const {present, version = defaultVersion} = await loadDesiredState(files, options)
  const listItems = <T>(name: string) =>
    [...present.values()].flatMap(({kind, item}) => (kind.name === name ? [item as unknown as T] : []))
  return {
    version,
    queues: listItems<JsonObject>('queue').map(
      (queue) => ({type: 'classic', exclusive: false, state: 'running', ...queue}) as unknown as Queue,
    ),
    exchanges: listItems<ExchangeSnapshot>('exchange'),
    bindings: listItems<Snapshot['bindings'][number]>('binding'),
    policies: listItems<NamedPolicy>('policy'),
    operatorPolicies: listItems<NamedPolicy>('operator policy'),
    ...{alarms: [], nodes: [], consumers: [], channels: [], connections: [], shovels: [], links: [], hidden: []},
  }
}
