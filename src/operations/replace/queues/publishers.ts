import {listTracked} from '../../../client/api/connections/tracked.js'
import {emissionIntervalMs} from '../../../client/data_sources.js'
import {clock} from '../../../lib/clock.js'
import {ToolError} from '../../../lib/errors.js'
import {listDefaultExchangePublishers} from '../../state/clients.js'
import {quoteName} from '../journal.js'
import {hasOldQueue} from './definition.js'
import type {QueueGroup, QueueReplacement} from './group.js'

/**
 * Creates a check for unblocked users who may publish through the default exchange. While a queue is missing, the
 * broker would confirm their messages and drop them. The result is cached for five seconds.
 *
 * @returns a function that throws ToolError (2) if it finds such a user, unless the item has `allowsLoss`
 */
export function createPublisherCheck(group: QueueGroup): (member: QueueReplacement) => Promise<void> {
  let latest: {user: Promise<string | undefined>; expiresAt: number} | undefined
  return async ({item}) => {
    if (item.allowsLoss) return
    if (!latest || clock.now() >= latest.expiresAt)
      latest = {user: findUnblockedPublisher(group), expiresAt: clock.now() + emissionIntervalMs}
    const user = await latest.user
    if (user === undefined) return
    const cause = `user ${quoteName(user)} may now publish through the default exchange`
    throw new ToolError(`'${item.name}' was not replaced, because ${cause}. Run the command again.`, 'differs')
  }
}

/** Runs the publisher check for every old queue, before any message is moved. */
export const assertPublishersBlocked = (group: QueueGroup): Promise<void> =>
  group.forEach(group.members.filter(hasOldQueue), createPublisherCheck(group))

async function findUnblockedPublisher({client, vhost, context}: QueueGroup): Promise<string | undefined> {
  const blockedUsers = new Set(context.run.journal.blockedUsers.map(({user}) => user))
  const publishers = (await listDefaultExchangePublishers(client, vhost)).filter(({user}) => !blockedUsers.has(user))
  if (publishers.length === 0) return undefined
  // A closed channel can stay in the statistics for seconds.
  const connections = await listTracked(client, vhost)
  return publishers.find(({user}) => connections?.some((connection) => connection.user === user) ?? true)?.user
}
