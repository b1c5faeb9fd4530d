import {listNamedVhosts} from '../../../client/api/lookup.js'
import {findDefaultQueueType} from '../../../client/api/overview.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ignoreStatus} from '../../../lib/errors.js'
import {classicArguments} from '../../../model/queue_arguments.js'
import {queue, vhost} from '../kinds/index.js'
import type {Change} from './plan.js'

/** Lists the arguments that only classic queues accept, if a change creates a queue that gets the default type. */
function listClassicArguments({kind, action, item}: Change): string[] {
  const getsDefaultType = kind === queue && action === 'create' && !item.type && item.durable && !item.auto_delete
  return getsDefaultType ? Object.keys(item.arguments ?? {}).filter((name) => classicArguments.includes(name)) : []
}

/**
 * Sets `blocker` on each of a virtual host's `changes` that creates a queue with classic-only arguments and no type, if
 * the default queue type will be `quorum` or `stream`.
 */
export async function withDefaultTypeBlockers(
  client: HttpClient,
  name: string,
  changes: readonly Change[],
): Promise<readonly Change[]> {
  if (changes.flatMap(listClassicArguments).length === 0) return changes
  const type = await predictDefaultType(client, name, changes)
  if (type !== 'quorum' && type !== 'stream') return changes
  return changes.map((change) => {
    const [argument] = listClassicArguments(change)
    const blocker = `the default queue type of its virtual host is ${type}, which rejects ${argument}: set type: classic`
    return argument === undefined || change.blocker ? change : {...change, blocker}
  })
}

/** Returns the default queue type that a virtual host will have after its `changes`, or `undefined` if it is unknown. */
export async function predictDefaultType(client: HttpClient, name: string, changes: readonly Change[]) {
  const change = changes.find(({kind}) => kind === vhost)
  if (change?.item.default_queue_type) return change.item.default_queue_type
  if (change?.action === 'create') return findDefaultQueueType(client)
  const live = await listNamedVhosts(client, [name], ['default_queue_type']).catch(ignoreStatus(401, 403))
  return live?.find((each) => each.name === name)?.default_queue_type
}
