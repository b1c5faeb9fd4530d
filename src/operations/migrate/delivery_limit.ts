import * as overview from '../../client/api/overview.js'
import * as policies from '../../client/api/policies.js'
import {isAtLeast} from '../../client/api/versions.js'
import type {HttpClient} from '../../client/http/client.js'
import {isOwn, migrationPrefix} from '../messages/move/temporary.js'

/** Puts a copy of an operator policy before the original. */
const precedence = 1_000_000

/**
 * Lets quorum queues keep a message, however often a shovel gives it back, for example because the other queue is full. From 4.0 on,
 * they would drop it after 20 times. A limit that somebody has set stays. Call it again when operator policies may have changed.
 */
export async function keepReturned(client: HttpClient, vhosts: Iterable<string>): Promise<void> {
  const {rabbitmq_version: release} = await overview.get(client)
  if (!isAtLeast(release, '4.0')) return
  for (const vhost of vhosts) {
    const all = await policies.listInVhost(client, 'operator-policies', vhost)
    // Only one operator policy applies to a queue, so that each needs a copy.
    const own = all.filter((each) => !isOwn(each.name) && ['all', 'queues', 'quorum_queues'].includes(each['apply-to']))
    const lowest = Math.min(0, ...own.map(({priority}) => Number(priority))) - 1
    const rest = {name: '', pattern: '', priority: lowest, definition: {}}
    for (const {name, pattern, priority, definition} of [rest, ...own])
      await policies.set(client, 'operator-policies', vhost, `${migrationPrefix}${name}`, {
        pattern,
        'apply-to': 'quorum_queues',
        priority: Number(priority) + precedence,
        definition: {'delivery-limit': -1, ...definition},
      })
    const isLeft = ({name}: {name: string}) =>
      name !== migrationPrefix && !own.some((each) => name === `${migrationPrefix}${each.name}`)
    await dropReturned(client, (each) => each.vhost === vhost && isLeft(each))
  }
}

/** Removes what `keepReturned` has made. */
export async function dropReturned(
  client: HttpClient,
  isMeant: (policy: {vhost: string; name: string}) => boolean,
): Promise<void> {
  for (const {vhost, name} of (await policies.list(client, 'operator-policies')).filter(isMeant))
    if (name.startsWith(migrationPrefix)) await policies.clear(client, 'operator-policies', vhost, name)
}
