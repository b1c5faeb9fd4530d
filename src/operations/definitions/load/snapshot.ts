import type {Grant} from '../../../client/api/permissions/index.ts'
import type {NamedPolicy} from '../../../model/policy.ts'
import type {Queue} from '../../../model/queue.ts'
import {hasUndefinedQueueType} from '../../../model/undefined_queue_type.ts'
import type {Context} from '../../../output/context.ts'
import {createEmptySnapshot, type ExchangeSnapshot, type Snapshot} from '../../snapshot/snapshot.ts'
import type {AccessOptions} from './access.ts'
import {loadDesiredState} from './reader.ts'

/**
 * Converts definitions files to a `Snapshot`, so that the upgrade rules can inspect them like a live cluster. It has no
 * nodes or clients, and additionally lists the permissions and virtual hosts of the files.
 *
 * @param defaultVersion the RabbitMQ version to assume if the files do not state one
 * @throws ToolError (65) if a file is unreadable or invalid
 */
export async function readSnapshot(
  context: Context,
  files: readonly string[],
  defaultVersion: string,
  access: AccessOptions,
): Promise<Snapshot & {grants: Grant[]; vhosts: {name: string; metadata?: unknown}[]}> {
  const options = {context, access, defaultVhost: '/', isValidationOnly: true}
  const {present, version = defaultVersion} = await loadDesiredState(files, options)
  const listOfKind = (name: string) => [...present.values()].filter(({kind}) => kind.name === name)
  const listItems = <T>(name: string) => listOfKind(name).map(({item}) => item as T)
  return {
    ...createEmptySnapshot(version),
    // Normalization drops the queue type `undefined`, which the upgrade rules look for.
    vhosts: listOfKind('vhost').map(({item, raw}) => ({name: String(item.name), metadata: raw.metadata})),
    queues: listOfKind('queue').map(({item, raw}) => {
      const args = hasUndefinedQueueType(raw.arguments) ? raw.arguments : item.arguments
      return {type: 'classic', exclusive: false, state: 'running', ...item, arguments: args} as Queue
    }),
    grants: listItems<Grant>('permission'),
    exchanges: listItems<ExchangeSnapshot>('exchange'),
    bindings: listItems<Snapshot['bindings'][number]>('binding'),
    policies: listItems<NamedPolicy>('policy'),
    operatorPolicies: listItems<NamedPolicy>('operator policy'),
  }
}
