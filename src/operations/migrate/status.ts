import {findFailingLinks, hiddenShovelReason} from './links.ts'
import type {LinkProgress} from './progress.ts'
import type {ClusterClients} from './sides.ts'

/** A queue whose shovel is not running or cannot be checked. `migrate status` prints these fields. */
export interface BlockedTransfer {
  vhost: string
  name: string
  /** `unknown` if the API hides the state of the queue's shovel. */
  state: 'blocked' | 'unknown'
  /** Why the shovel is not running or cannot be checked, as a clause. */
  reason: string
}

/** Whether a queue may still have messages to transfer to the active cluster. */
export function isTransferPending(queue: LinkProgress): boolean {
  const inactive = queue.active === 'new' ? 'old' : 'new'
  return queue[queue.active] === null || queue[inactive] !== 0
}

/** Lists the pending transfers whose shovels are not known to run: `GET /api/shovels`, polled for up to a second. */
export async function listBlockedTransfers(
  clusters: ClusterClients,
  queues: readonly LinkProgress[],
): Promise<BlockedTransfer[]> {
  const failures = await findFailingLinks(clusters, queues.filter(isTransferPending))
  return failures.map(({link: {vhost, name}, reason}) => ({
    vhost,
    name,
    state: reason === hiddenShovelReason ? 'unknown' : 'blocked',
    reason,
  }))
}
