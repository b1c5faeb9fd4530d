import * as policies from '../../client/api/policies.js'
import type {Queue} from '../../client/api/queue.js'
import type * as queues from '../../client/api/queues.js'
import type {HttpClient} from '../../client/http/client.js'
import {ToolError} from '../../lib/errors.js'
import type {JsonObject} from '../../lib/json.js'
import {findKeepers, type Keeper, noLoad, whyDropped, whyLost} from '../messages/move/capacity.js'
import {count, countBytes, type Place} from '../messages/move/counts.js'

/** How often a message may be delivered out of the holder. */
const deliveries = 1_000_000

/**
 * Prepares the queue that holds the messages of another one. It has a policy of its own, since others may limit all queues. It makes
 * dead letters, and refuses messages when it is full, if the other queue does.
 *
 * @returns how to declare it
 * @throws ToolError (69) if an operator policy would let it lose messages; QueueUnavailable
 */
export async function prepareHolder(client: HttpClient, holder: Place, queue: Queue): Promise<queues.Declaration> {
  const {vhost, name} = holder
  // The messages of a stream are not moved.
  const coming =
    queue.type === 'stream'
      ? noLoad
      : {messages: (await count(client, queue)).messages, bytes: () => countBytes(client, queue)}
  await policies.set(client, 'policies', vhost, name, {
    pattern: `^${name}$`,
    'apply-to': 'queues',
    priority: 1_000_000_000,
    definition: {'delivery-limit': deliveries},
  })
  const [{keeps: old}] = (await findKeepers(client, vhost, [queue])) as [Keeper]
  const letters = (['dead-letter-exchange', 'dead-letter-routing-key'] as const).flatMap((setting) => {
    const value = old.get(setting)
    return value === undefined ? [] : [[`x-${setting}`, value]]
  })
  const own: JsonObject = {'x-queue-type': 'quorum', 'x-delivery-limit': deliveries, ...Object.fromEntries(letters)}
  const [keeper] = (await findKeepers(client, vhost, [{name, type: 'quorum', arguments: own}])) as [Keeper]
  // Even dead letters would not come back with the others.
  const reason =
    (await whyDropped(keeper, coming, noLoad)) ?? (await whyLost(client, keeper, coming, {...noLoad, isIdle: true}))
  if (reason !== undefined)
    throw new ToolError(
      `an operator policy applies to all queues, also to the one that holds the messages meanwhile: ${reason}.`,
      'unavailable',
    )
  const overflow = old.dropsOldest ? {} : {'x-overflow': 'reject-publish'}
  return {durable: true, auto_delete: false, arguments: {...own, ...overflow}}
}
