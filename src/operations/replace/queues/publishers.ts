import {listTracked} from '../../../client/api/connections/tracked.ts'
import {sampleIntervalMs} from '../../../client/api/exchanges/idle_time.ts'
import {clock} from '../../../lib/clock.ts'
import {ToolError} from '../../../lib/errors.ts'
import {fetchDepth} from '../../state/counts.ts'
import {
  countingDelayMs,
  describeUnknownPublishers,
  findPublishers,
  hasPublishesAfter,
  remainingPublishers,
} from '../../state/publishers.ts'
import {quoteName} from '../journal.ts'
import {hasOldQueue} from './definition.ts'
import type {QueueGroup, QueueReplacement} from './group.ts'

/** Says, as a clause with advice, why the default exchange may get messages; `undefined` if there is no sign of that. */
type PublisherFinder = (group: QueueGroup) => Promise<string | undefined>

/**
 * Creates a check for clients that may publish through the default exchange. While a queue is missing, the broker would
 * confirm their messages and drop them. The result is cached for two seconds.
 *
 * @returns a function that throws ToolError (2) if there may be such a client, unless the item has `allowsLoss`
 */
export function createPublisherCheck(
  group: QueueGroup,
  find: PublisherFinder = describeAnyPublisher,
): (member: QueueReplacement) => Promise<void> {
  let latest: {cause: Promise<string | undefined>; expiresAt: number} | undefined
  return async ({item}) => {
    if (item.allowsLoss) return
    if (!latest || clock.now() >= latest.expiresAt)
      latest = {cause: find(group), expiresAt: clock.now() + sampleIntervalMs}
    const cause = await latest.cause
    if (cause === undefined) return
    throw new ToolError(
      `'${item.name}' was not replaced, because ${cause}, or accept the risk with --allow-data-loss.`,
      'differs',
    )
  }
}

/** Runs the part of the check that needs no wait, before any message is moved. */
export const assertPublishersBlocked = (group: QueueGroup): Promise<void> =>
  group.forEach(group.members.filter(hasOldQueue), createPublisherCheck(group, blockOrDescribeUsers))

/**
 * Runs the whole check once the old queues are drained. They have no bindings by then, so a new message suggests a
 * publisher that is too new for the statistics.
 */
export async function confirmPublishersStopped(group: QueueGroup): Promise<void> {
  const members = group.members.filter((member) => hasOldQueue(member) && !member.item.allowsLoss)
  let hasNewMessages = false
  await group.forEach(members, async ({item, queue}) => {
    if (queue?.type === 'classic' && (await fetchDepth(group.client, item)).messages_ready > 0) hasNewMessages = true
  })
  if (hasNewMessages) await group.client.pause('the statistics of new publishers', countingDelayMs)
  await group.forEach(members, createPublisherCheck(group))
}

async function describeAnyPublisher(group: QueueGroup): Promise<string | undefined> {
  const {client, vhost, context} = group
  const {clientsStoppedAt, isExchangeActive} = context.run
  // The search for users reads the counter too, and an idle one needs no wait.
  const isPublishedTo = isExchangeActive && (await hasPublishesAfter(client, {vhost, name: ''}, clientsStoppedAt))
  const cause = await blockOrDescribeUsers(group)
  if (cause !== undefined) return cause
  if (context.run.isExchangeActive !== isExchangeActive) return describeAnyPublisher(group)
  // The publishes may have come from users that have been blocked since.
  if (context.run.clientsStoppedAt !== clientsStoppedAt) return describeAnyPublisher(group)
  return isPublishedTo ? remainingPublishers : undefined
}

/** Blocks the users who may publish and are not blocked yet, or else names one. */
async function blockOrDescribeUsers({client, vhost, context}: QueueGroup): Promise<string | undefined> {
  const {run, blockUsers} = context
  const {isActive, permitted, connected, blindSpot} = await findPublishers(client, {vhost, name: ''}, run.isRecovered)
  run.isExchangeActive ||= isActive
  if (permitted === 'unknown') return describeUnknownPublishers(blindSpot)
  const isUnblocked = (name: string) => run.journal.blockedUsers.every(({user}) => user !== name)
  // A closed channel can stay in the statistics for seconds.
  const connections = connected.some(isUnblocked) ? await listTracked(client, vhost) : []
  const isConnected = (name: string) => connections?.some(({user}) => user === name) ?? true
  const users = [...new Set([...connected.filter(isConnected), ...permitted])]
  // Checks overlap, and one must not pass while another is still blocking.
  run.newBlocks = run.newBlocks.then(() => blockUsers?.(users))
  await run.newBlocks
  const user = users.find(isUnblocked)
  return user && `user ${quoteName(user)} may now publish through the default exchange: run the command again`
}
