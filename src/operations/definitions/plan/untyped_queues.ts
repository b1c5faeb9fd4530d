import {listNamedVhosts} from '../../../client/api/lookup.ts'
import {findDefaultQueueType} from '../../../client/api/overview.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {ignoreStatus} from '../../../lib/errors.ts'
import {unsupportedArguments} from '../../../model/queue_arguments.ts'
import {queue, vhost} from '../kinds/index.ts'
import type {Change} from './plan.ts'

/** Lists the arguments that a queue type rejects, if a change creates a queue that gets the default type. */
function listUnsupported({kind, action, item}: Change, type: string): string[] {
  const getsDefaultType = kind === queue && action === 'create' && !item.type
  return getsDefaultType
    ? Object.keys(item.arguments ?? {}).filter((name) => unsupportedArguments[type]?.includes(name))
    : []
}

/** Sets `blocker` on each of a virtual host's `changes` that creates a queue without a type, if the default type rejects an argument. */
export async function withDefaultTypeBlockers(
  client: HttpClient,
  name: string,
  changes: readonly Change[],
): Promise<readonly Change[]> {
  const isAffected = (change: Change) => ['classic', 'quorum'].some((type) => listUnsupported(change, type).length > 0)
  if (!changes.some(isAffected)) return changes
  const defaultType = await predictDefaultType(client, name, changes)
  if (defaultType === undefined) return changes
  return changes.map((change) => {
    const isClassic = defaultType === 'undefined' || !change.item.durable || change.item.auto_delete
    const type = isClassic ? 'classic' : String(defaultType)
    const [argument] = listUnsupported(change, type)
    const cure = Object.keys(unsupportedArguments).find((each) => listUnsupported(change, each).length === 0)
    const blocker = `it gets the default queue type ${type}, which rejects ${argument}: ${cure ? `set type: ${cure}` : 'no type accepts all of its arguments'}`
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
