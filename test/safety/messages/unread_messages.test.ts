import amqp, {type ConfirmChannel, type Options} from 'amqplib'
import {describe} from 'vitest'

import {it} from '../../helpers/live/isolated_vhost.ts'
import {drainQueue, fillQueue, rejectAll} from '../../helpers/live/queue_messages.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {waitForMessages} from '../../helpers/live/statistics.ts'

const listIds = (count: number) => Array.from({length: count}, (_, index) => `${index}`)

async function withChannel(vhost: string, work: (channel: ConfirmChannel) => Promise<unknown>): Promise<void> {
  const connection = await amqp.connect(`${broker.amqpUrl}/${encodeURIComponent(vhost)}`)
  const channel = await connection.createConfirmChannel()
  await work(channel)
  await channel.waitForConfirms()
  await connection.close()
}

/** Declares `parked` with a message for each key, and `jobs`, whose dead letters reach `dead` only with some keys. */
const park = (vhost: string, type: string, keys: readonly (string | [string, Options.Publish])[]) =>
  withChannel(vhost, async (channel) => {
    await channel.assertQueue('parked', {arguments: {'x-queue-type': type}})
    await channel.assertQueue('jobs', {deadLetterExchange: 'dlx'})
    await channel.assertQueue('dead')
    await channel.assertExchange('dlx', 'direct', {alternateExchange: 'amq.topic'})
    for (const key of ['paid', 'literal.*']) await channel.bindQueue('dead', 'dlx', key)
    await channel.bindQueue('dead', 'amq.topic', 'order.*')
    await channel.bindExchange('amq.direct', 'amq.topic', 'mail.#')
    await channel.bindQueue('dead', 'amq.direct', 'mail.sent')
    await channel.bindQueue('parked', 'amq.fanout', '')
    for (const [index, each] of keys.entries()) {
      const [key, options] = typeof each === 'string' ? [each] : each
      channel.publish('amq.fanout', key, Buffer.from(`${index}`), options)
    }
    await channel.waitForConfirms()
    await channel.unbindQueue('parked', 'amq.fanout', '')
  })

describe.concurrent('messages beyond the sample of a move', {timeout: 120_000}, () => {
  it('stay in a classic queue from the first that would expire', async ({isolatedVhost: {vhost, rmqctl}, expect}) => {
    await withChannel(vhost, async (channel) => {
      for (const name of ['jobs', 'parked']) await channel.assertQueue(name)
      await channel.assertQueue('delay', {deadLetterExchange: '', deadLetterRoutingKey: 'jobs'})
    })
    await fillQueue(broker, vhost, 'delay', 2100)
    await fillQueue(broker, vhost, 'delay', 10, {expiration: '600000'})
    expect(await rmqctl('move_messages', 'delay', 'parked')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringMatching(/2100 messages moved, but .*their own expiration of 10 minutes/),
    })
    expect(await drainQueue(broker, vhost, 'parked')).toEqual(listIds(2100))
    expect(await drainQueue(broker, vhost, 'delay')).toEqual(listIds(10))
  })

  it('stay in a classic queue from the first unrouted key', async ({isolatedVhost: {vhost, rmqctl}, expect}) => {
    await park(vhost, 'classic', [...Array(1010).fill('paid'), 'lost', 'paid'])
    const stderr = expect.stringContaining("does not route the key 'lost'")
    expect(await rmqctl('move_messages', 'parked', 'jobs')).toMatchObject({exitCode: 3, stderr})
    expect(await drainQueue(broker, vhost, 'jobs')).toEqual(listIds(1010))
    expect(await drainQueue(broker, vhost, 'parked')).toEqual(['1010', '1011'])
  })

  it('leave a quorum queue only with a key that is dead-lettered', async ({isolatedVhost: {vhost, rmqctl}, expect}) => {
    const copied: [string, Options.Publish] = ['paid', {CC: ['order.new', 'lost', 'dead'], BCC: ['mail.sent']}]
    const routed = [...Array(31).fill('paid'), 'order.new', 'mail.sent', 'literal.*', copied]
    await park(vhost, 'quorum', [...routed, 'lost', 'order.new.eu', 'mail.bounced', 'literal.x', ''])
    const stderr = expect.stringContaining("35 messages moved, but 5 remain in 'parked'")
    expect(await rmqctl('move_messages', 'parked', 'jobs')).toMatchObject({exitCode: 3, stderr})
    expect(await drainQueue(broker, vhost, 'dead')).toEqual([])
    expect(await drainQueue(broker, vhost, 'parked')).toEqual(listIds(40).slice(35))
    await rejectAll(broker, vhost, 'jobs', 35)
    await waitForMessages(broker, vhost, 'dead', 35)
    expect(await drainQueue(broker, vhost, 'dead')).toEqual(listIds(35))
    expect(await drainQueue(broker, vhost, 'jobs')).toEqual([])
  })

  it.for([
    ['classic', 1010],
    ['quorum', 40],
  ] as const)('all leave a %s queue if their keys are routed', async ([type, count], {isolatedVhost, expect}) => {
    const {vhost, rmqctl} = isolatedVhost
    await park(vhost, type, [...Array(count - 1).fill('paid'), 'order.new'])
    expect(await rmqctl('move_messages', 'parked', 'jobs')).toMatchObject({exitCode: 0, stderr: ''})
    expect(await drainQueue(broker, vhost, 'jobs')).toEqual(listIds(count))
  })
})
