import * as queues from '../../../client/api/queues/index.js'
import {groupBy} from '../../../lib/collections.js'
import {ignoreError, ToolError} from '../../../lib/errors.js'
import {consumeConcurrently} from '../../../lib/parallel.js'
import {Placement} from '../../placement.js'
import {queue} from '../kinds/index.js'
import {toDefinition} from '../kinds/kind.js'
import {toQueueDefinition} from '../kinds/queues.js'
import {type Change, vhostNameOf} from '../plan/plan.js'
import type {Execution} from './revalidate.js'

/**
 * On a cluster, creates new quorum queues one by one on chosen nodes, because an import puts all their leaders on the
 * serving node. A change that this does not complete stays pending, and is applied in the ordinary way: a declaration
 * needs permissions in the virtual host, and an import does not.
 */
export async function createWithSpreadLeaders(
  {client, outcomes, signal}: Execution,
  changes: readonly Change[],
): Promise<void> {
  const creations = changes.filter(
    ({kind, action, item}) => kind === queue && action === 'create' && item.type === 'quorum',
  )
  for (const [vhost, group] of groupBy(creations, vhostNameOf)) {
    let hasFailed = false
    const placement = await Placement.fetch(client, vhost).catch(ignoreError(ToolError))
    const create = async (change: Change) => {
      const node = placement?.choose(toQueueDefinition(change.item))
      if (node === undefined) return
      const {name, durable, auto_delete, arguments: args} = toQueueDefinition(toDefinition(queue, change.item))
      try {
        await queues.declare(client, vhost, name, {durable, auto_delete, arguments: args, node})
        outcomes.complete(change)
      } catch (error) {
        if (!(error instanceof ToolError)) throw error
        hasFailed = true
      }
    }
    await consumeConcurrently(group, create, () => !hasFailed && !signal.aborted)
  }
}
