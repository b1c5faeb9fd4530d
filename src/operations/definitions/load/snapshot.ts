import type {NamedPolicy} from '../../../client/api/policies.js'
import type {Queue} from '../../../client/api/queue.js'
import type {SeenExchange, Snapshot} from '../../../client/api/snapshot.js'
import type {JsonObject} from '../../../lib/json.js'
import type {Context} from '../../../output/context.js'
import {readWanted} from './reader.js'

/**
 * Reads definitions files as if they were a cluster, which has no nodes and no clients.
 * @param usual the release of a file that does not say where it comes from
 */
export async function readSnapshot(context: Context, files: readonly string[], usual: string): Promise<Snapshot> {
  const {listed, release = usual} = await readWanted(files, {context, defaultVhost: '/', isCheck: true})
  const itemsOf = <T>(name: string) =>
    [...listed.values()].flatMap(({kind, item}) => (kind.name === name ? [item as unknown as T] : []))
  return {
    release,
    queues: itemsOf<JsonObject>('queue').map(
      (queue) => ({type: 'classic', exclusive: false, state: 'running', ...queue}) as unknown as Queue,
    ),
    exchanges: itemsOf<SeenExchange>('exchange'),
    bindings: itemsOf<Snapshot['bindings'][number]>('binding'),
    policies: itemsOf<NamedPolicy>('policy'),
    operatorPolicies: itemsOf<NamedPolicy>('operator policy'),
    ...{alarms: [], nodes: [], consumers: [], channels: [], connections: [], shovels: [], links: [], hidden: []},
  }
}
