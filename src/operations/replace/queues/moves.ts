import type {Guard} from '../../../client/http/guards.ts'
import {untilWritten} from '../../../client/http/revalidation.ts'
import {prefetch} from '../../../lib/parallel.ts'
import {listLastingNames} from '../../../model/lasting_exchanges.ts'
import {withRouteCleanup} from '../../messages/move/errors.ts'
import {TemporaryRoute} from '../../messages/move/route.ts'
import {hasAmqp10Clients} from '../../state/amqp10.ts'
import {fetchDepth} from '../../state/counts.ts'
import {moveBindings} from '../bindings.ts'
import type {QueueGroup, QueueReplacement} from './group.ts'

/**
 * Moves the current messages of a queue to its temporary queue (`out`), or the reverse (`back`).
 *
 * @param guard runs before the shovel starts, and throws to prevent the move
 * @returns whether the broker or the shovel failed or stalled, so that messages may be left or duplicated
 */
export async function moveMemberMessages(
  {client, listCounts, context: {shovels, signal, onQuorumQueueFilled}}: QueueGroup,
  {item, queue, tempQueue}: QueueReplacement,
  direction: 'out' | 'back',
  guard: Guard = () => {},
): Promise<boolean> {
  const [source, destination] = direction === 'out' ? [item, tempQueue] : [tempQueue, item]
  // On a cluster, each temporary queue would take a listing. Its count only tells whether the shovel makes progress.
  const depth = prefetch(fetchDepth(client, source, direction === 'back' ? listCounts : undefined))
  const protocolCheck = item.hadAmqp10Clients || prefetch(hasAmqp10Clients(client, item.vhost))
  // The binding of the lasting exchange has moved to the temporary queue too, and must not lead the messages there again.
  if (direction === 'back')
    await moveBindings(client, {...tempQueue, kind: 'queue'}, item.name, {sources: listLastingNames(item.name)})
  const route = await TemporaryRoute.toQueue(client, source, destination, `${tempQueue.name}-${direction}`)
  return withRouteCleanup(route, async () => {
    const hadAmqp10Clients = await protocolCheck
    const chunk = {source, route, size: 'queue-length', initialDepth: await depth, signal, hadAmqp10Clients} as const
    const {wasDisrupted} = await shovels.move(client.withGuard(untilWritten(guard)), chunk)
    if (direction === 'back' && queue?.type === 'quorum') onQuorumQueueFilled?.(item)
    if (wasDisrupted)
      client.warn(`the broker or a shovel failed, so '${item.name}' in vhost '${item.vhost}' may have duplicates.`)
    return wasDisrupted
  })
}
