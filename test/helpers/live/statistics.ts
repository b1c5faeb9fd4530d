import amqp from 'amqplib'
import {expect, vi} from 'vitest'

import type {Broker} from '../broker/index.ts'
import {clusterPollOptions} from './nodes.ts'
import {sendRequest} from './requests.ts'

/** Queries a queue directly, over AMQP, for its number of ready messages. */
async function countReady(broker: Broker, vhost: string, queue: string): Promise<number> {
  const connection = await amqp.connect(`${broker.amqpUrl}/${encodeURIComponent(vhost)}`)
  try {
    const channel = await connection.createChannel()
    // The request is rejected with the same error.
    channel.on('error', () => {})
    return (await channel.checkQueue(queue)).messageCount
  } finally {
    await connection.close()
  }
}

/**
 * Waits for messages that the broker routes on its own, such as dead-lettered ones. The statistics may not include them
 * yet.
 */
export const waitForMessages = (broker: Broker, vhost: string, queue: string, count: number): Promise<void> =>
  // Unlike expect.poll, this works in concurrent tests too.
  vi.waitFor(async () => expect(await countReady(broker, vhost, queue)).toBe(count), clusterPollOptions)

interface Consumer {
  queue: {name: string}
  channel_details: {user?: string; connection_name?: string}
}

/** Waits until the statistics include a consumer of each queue, with its channel and its connection. */
export async function waitForConsumers(broker: Broker, vhost: string, queues: readonly string[]): Promise<void> {
  const segment = encodeURIComponent(vhost)
  const listConsumedQueues = async () => {
    const consumers: Consumer[] = await sendRequest(broker, 'GET', `/consumers/${segment}`)
    const connections: {name: string}[] = await sendRequest(broker, 'GET', `/vhosts/${segment}/connections`)
    const channels: {connection_details?: {name: string}; consumer_count?: number}[] = await sendRequest(
      broker,
      'GET',
      `/vhosts/${segment}/channels`,
    )
    const isListed = ({channel_details: {user, connection_name: connection}}: Consumer) =>
      user !== undefined &&
      connections.some(({name}) => name === connection) &&
      channels.some((channel) => channel.connection_details?.name === connection && channel.consumer_count)
    return consumers.filter(isListed).map(({queue}) => queue.name)
  }
  await expect.poll(listConsumedQueues, {interval: 250}).toEqual(expect.arrayContaining([...queues]))
}

/** Waits until the statistics show a publish on the default exchange, and on a channel of the virtual host. */
export async function waitForDefaultExchangePublisher(broker: Broker, vhost: string): Promise<void> {
  const segment = encodeURIComponent(vhost)
  const isListed = async () => {
    const exchange = await sendRequest(broker, 'GET', `/exchanges/${segment}/amq.default`)
    const channels: {user: string; message_stats?: {publish?: number}}[] = await sendRequest(
      broker,
      'GET',
      `/vhosts/${segment}/channels`,
    )
    const isClient = ({user, message_stats: stats}: (typeof channels)[number]) => user !== 'none' && stats?.publish
    return Boolean(exchange.message_stats?.publish_in) && channels.some(isClient)
  }
  await vi.waitFor(async () => expect(await isListed()).toBe(true), clusterPollOptions)
}
