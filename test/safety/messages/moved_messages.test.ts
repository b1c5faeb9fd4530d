// @versions 3.10.8 3.13.7 4.2.5 4.3

import amqp from 'amqplib'
import {describe, vi} from 'vitest'

import {it} from '../../helpers/live/isolated_vhost.ts'
import {drainQueue, fillQueue, rejectAll} from '../../helpers/live/queue_messages.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {waitForMessages} from '../../helpers/live/statistics.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

const listIds = (count: number) => Array.from({length: count}, (_, index) => `${index}`)
const deadLetterTo = (queue: string) => ({'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': queue})

const declare = (vhost: string, name: string, args: object = {}) =>
  sendRequest(broker, 'PUT', `/queues/${encodeURIComponent(vhost)}/${name}`, {durable: true, arguments: args})
const bind = (vhost: string, exchange: string, queue: string, key: string) =>
  sendRequest(broker, 'POST', `/bindings/${encodeURIComponent(vhost)}/e/${exchange}/q/${queue}`, {routing_key: key})

/** Publishes a message to `amq.topic` for each key. The payloads are consecutive numbers. */
async function publish(vhost: string, keys: readonly string[]): Promise<void> {
  const connection = await amqp.connect(`${broker.amqpUrl}/${encodeURIComponent(vhost)}`)
  const channel = await connection.createConfirmChannel()
  for (const [index, key] of keys.entries()) channel.publish('amq.topic', key, Buffer.from(`${index}`))
  await channel.waitForConfirms()
  await connection.close()
}

/** Removes the messages of a queue, and returns the payload and the routing key of each. */
async function takeKeys(vhost: string, queue: string): Promise<string[][]> {
  const request = {count: 1000, ackmode: 'ack_requeue_false', encoding: 'auto'}
  const messages = await sendRequest(broker, 'POST', `/queues/${encodeURIComponent(vhost)}/${queue}/get`, request)
  const taken = messages.map((each: {payload: string; routing_key: string}) => [each.payload, each.routing_key])
  return taken.length < request.count ? taken : [...taken, ...(await takeKeys(vhost, queue))]
}

describe.concurrent.each(['classic', 'quorum'])('messages in a %s queue', {timeout: 180_000}, (type) => {
  const typed = {'x-queue-type': type}
  const tooManyToRead = type === 'quorum' ? 40 : 1010

  async function addReports(vhost: string, routedKey: string): Promise<void> {
    await declare(vhost, 'jobs', typed)
    await declare(vhost, 'reports', {'x-dead-letter-exchange': 'amq.direct'})
    await declare(vhost, 'dead')
    await bind(vhost, 'amq.direct', 'dead', routedKey)
  }

  it('are moved only with a key that the destination can dead-letter', async ({isolatedVhost, expect}) => {
    const {vhost, rmqctl} = isolatedVhost
    await addReports(vhost, 'reports')
    await fillQueue(broker, vhost, 'jobs', tooManyToRead)
    expect(await rmqctl('move_messages', 'jobs', 'reports')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining("'amq.direct' does not route the key 'jobs'. Add --routing-key 'reports'"),
    })
    expect(await rmqctl('move_messages', 'jobs', 'reports', '--routing-key', 'reports')).toMatchObject({exitCode: 0})
    await rejectAll(broker, vhost, 'reports', tooManyToRead)
    await waitForMessages(broker, vhost, 'dead', tooManyToRead)
    expect(await drainQueue(broker, vhost, 'dead')).toEqual(listIds(tooManyToRead))
  })

  it('are moved if a peek shows routed keys, although a binding matches others', async ({isolatedVhost, expect}) => {
    const {vhost, rmqctl} = isolatedVhost
    await addReports(vhost, 'order.paid')
    await bind(vhost, 'amq.topic', 'jobs', 'order.*')
    await publish(vhost, Array(5).fill('order.paid'))
    expect(await rmqctl('move_messages', 'jobs', 'reports')).toMatchObject({exitCode: 0, stderr: ''})
    await rejectAll(broker, vhost, 'reports', 5)
    await waitForMessages(broker, vhost, 'dead', 5)
    expect(await drainQueue(broker, vhost, 'dead')).toEqual(listIds(5))
  })

  it('with their own expiration are moved only to a queue that dead-letters them', async ({isolatedVhost, expect}) => {
    const {vhost, rmqctl} = isolatedVhost
    for (const name of ['jobs', 'parked']) await declare(vhost, name)
    await declare(vhost, 'delay', {...typed, ...deadLetterTo('jobs')})
    await declare(vhost, 'other-delay', deadLetterTo('jobs'))
    await fillQueue(broker, vhost, 'delay', 10, {expiration: '600000'})
    expect(await rmqctl('move_messages', 'delay', 'parked')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('their own expiration of 10 minutes'),
    })
    expect(await rmqctl('move_messages', 'delay', 'other-delay')).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, vhost, 'other-delay')).toEqual(listIds(10))
  })

  it('are not republished for a --header that names a property', async ({isolatedVhost, expect}) => {
    const {vhost, rmqctl} = isolatedVhost
    await declare(vhost, 'jobs', typed)
    await declare(vhost, 'parked')
    await fillQueue(broker, vhost, 'jobs', tooManyToRead, {messageId: 'm7', type: 'a', headers: {type: 'Mail'}})
    const move = (filter: string) => rmqctl('move_messages', 'jobs', 'parked', '--header', filter)
    expect(await move('message_id=m7')).toMatchObject({exitCode: 2, stderr: expect.stringContaining('is a property')})
    expect(await isolatedVhost.namesOf('exchanges')).not.toContain('jobs.rmqctl')
    expect(await move('type=Sms')).toMatchObject({exitCode: 0, stdout: '0 messages moved\n', stderr: ''})
    expect(await move('type=Mail')).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, vhost, 'parked')).toHaveLength(tooManyToRead)
  })

  async function addDeadLetters(vhost: string, bindingKey: string, keys: string[], args?: object): Promise<void> {
    await declare(vhost, 'dead', typed)
    await declare(vhost, 'orders', args ?? deadLetterTo('dead'))
    await bind(vhost, 'amq.fanout', 'dead', '')
    await bind(vhost, 'amq.topic', 'orders', bindingKey)
    await publish(vhost, keys)
    await rejectAll(broker, vhost, 'orders', keys.length)
    await waitForMessages(broker, vhost, 'dead', keys.length)
  }
  const withIds = (keys: string[]) => keys.map((key, index) => [`${index}`, key])

  it.for([
    ['the only binding has a literal key', 'order.paid', Array(tooManyToRead).fill('order.paid'), undefined],
    ['a peek shows one key', 'order.*', Array(5).fill('order.paid'), undefined],
    ['dead-lettering has kept them', 'order.*', ['order.paid', 'order.new'], {'x-dead-letter-exchange': 'amq.fanout'}],
  ] as const)('are requeued with their keys if %s', async ([, bindingKey, keys, args], {isolatedVhost, expect}) => {
    const {vhost, rmqctl} = isolatedVhost
    await addDeadLetters(vhost, bindingKey, [...keys], args)
    expect(await rmqctl('requeue_messages', 'dead')).toMatchObject({exitCode: 0, stderr: ''})
    expect(await takeKeys(vhost, 'orders')).toEqual(withIds([...keys]))
  })

  it('are requeued with a replaced key only with --yes', async ({isolatedVhost: {vhost, rmqctl}, expect}) => {
    await addDeadLetters(vhost, 'order.*', ['order.paid', 'order.new'])
    const stderr = expect.stringContaining('with the replaced key, add --yes')
    expect(await rmqctl('requeue_messages', 'dead')).toMatchObject({exitCode: 2, stderr})
    expect(await rmqctl('requeue_messages', 'dead', '--yes')).toMatchObject({exitCode: 0})
    expect(await takeKeys(vhost, 'orders')).toEqual(withIds(['dead', 'dead']))
  })
})

it('a peek before a move keeps the order of redelivered messages', async ({isolatedVhost, expect}) => {
  const {vhost, rmqctl} = isolatedVhost
  for (const name of ['dead', 'parked']) await declare(vhost, name)
  await declare(vhost, 'jobs', {'x-queue-type': 'quorum', ...deadLetterTo('dead')})
  await rmqctl('set_policy', 'limit', '^jobs$', '{"delivery-limit": 20}')
  await fillQueue(broker, vhost, 'jobs', 60)
  const connection = await amqp.connect(`${broker.amqpUrl}/${encodeURIComponent(vhost)}`)
  const channel = await connection.createChannel()
  const held = []
  while (held.length < 25) held.push((await channel.get('jobs')) as amqp.GetMessage)
  // The queue would shuffle a burst.
  for (const [index, message] of held.entries()) {
    channel.reject(message, true)
    await vi.waitUntil(async () => (await channel.checkQueue('jobs')).messageCount === 36 + index, {timeout: 30_000})
  }
  await connection.close()
  const {stdout} = await rmqctl('move_messages', 'jobs', 'parked', '--count=10')
  expect([stdout, await drainQueue(broker, vhost, 'parked')]).toEqual(['10 messages moved\n', listIds(10)])
})

it('an expired message is not moved to a delay queue that would drop it as a cycle', async ({
  isolatedVhost,
  expect,
}) => {
  const {vhost, rmqctl} = isolatedVhost
  await declare(vhost, 'dead')
  await declare(vhost, 'jobs', deadLetterTo('dead'))
  await declare(vhost, 'delay', {...deadLetterTo('jobs'), 'x-message-ttl': 50})
  await fillQueue(broker, vhost, 'jobs', 1, {expiration: '1'})
  await waitForMessages(broker, vhost, 'dead', 1)
  const isCycle = !isVersionAtLeast('4.0.5')
  expect(await rmqctl('move_messages', 'dead', 'delay')).toMatchObject({exitCode: isCycle ? 2 : 0})
  await waitForMessages(broker, vhost, isCycle ? 'dead' : 'jobs', 1)
})
