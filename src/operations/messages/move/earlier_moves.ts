import * as exchanges from '../../../client/api/exchanges/index.js'
import * as parameters from '../../../client/api/parameters.js'
import * as policies from '../../../client/api/policies/index.js'
import * as queues from '../../../client/api/queues/index.js'
import {ignoreNotFound} from '../../../client/broker_errors.js'
import type {HttpClient} from '../../../client/http/client.js'
import {poll} from '../../../lib/poll.js'
import type {ResourceRef} from '../../state/counts.js'
import {movePrefix, toMoveNamePattern} from '../../temporary.js'
import {waitForEarlierShovel} from './shovel.js'

/** A move that has had no shovel for this long has ended. Between two shovels, it may wait for a quorum queue's count. */
const quietPeriodMs = 6000

/**
 * Waits for earlier moves out of a queue, and deletes what they have left, for example because rmqctl was killed. Their
 * last shovel would otherwise take messages from this move, or wait for more forever. A move that is alive but has
 * paused stops before its next shovel; see `TemporaryRoute.assertOpen`.
 *
 * @param vhost of the destination, which has the temporary exchanges
 * @throws ToolError as `waitForEarlierShovel` does
 */
export async function finishEarlierMoves(client: HttpClient, source: ResourceRef, vhost: string): Promise<void> {
  const pattern = toMoveNamePattern(source)
  const selectNames = (objects: {name: string}[]) => objects.map(({name}) => name).filter((name) => pattern.test(name))
  const listShovels = async () => selectNames(await parameters.listInVhost(client, source.vhost, 'shovel'))
  const [exchangeNames, queueNames, policyNames, shovelNames] = await Promise.all([
    exchanges.listNamesByPrefix(client, vhost, movePrefix).then((names) => names.filter((name) => pattern.test(name))),
    queues.list(client, vhost, ['name', 'state'], {prefix: movePrefix, source: 'metadata'}).then(selectNames),
    policies.listInVhost(client, 'policies', source.vhost).then(selectNames),
    listShovels(),
  ])
  if ([exchangeNames, queueNames, policyNames, shovelNames].flat().length === 0) return

  const awaitShovels = async (resetTimeout: () => void) => {
    for (const name of await listShovels()) {
      await waitForEarlierShovel(client, name, source)
      resetTimeout()
    }
  }
  await client.waitFor(`an earlier move out of '${source.name}'`, () =>
    poll(awaitShovels, {until: () => false, intervalMs: 250, timeoutMs: quietPeriodMs}),
  )
  // The entry exchange sorts first. Without it, nothing can be routed into the rest.
  for (const name of exchangeNames.toSorted()) await ignoreNotFound(exchanges.remove(client, vhost, name))
  for (const name of queueNames) await ignoreNotFound(queues.remove(client, vhost, name, []))
  for (const name of policyNames) await ignoreNotFound(policies.clear(client, 'policies', source.vhost, name))
}
