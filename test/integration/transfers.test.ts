import amqp, {type GetMessage} from 'amqplib'
import {afterAll, beforeEach, describe, expect, it, onTestFinished} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {writeDefinitionsFile} from '../helpers/definitions_file.ts'
import {drainQueue, fillQueue, fillQueueByExchange, rejectAll} from '../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'

const vhost = 'transfers/1'
const v = encodeURIComponent(vhost)
const count = 200
const ids = Array.from({length: count}, (_, index) => `${index}`)

beforeEach(() => createVhost(broker, vhost))
afterAll(() => callApi(broker, 'DELETE', `/vhosts/${v}`))

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const declare = (name: string, args = {}) => send('PUT', `/queues/${v}/${name}`, {durable: true, arguments: args})
const listQueues = () => send('GET', `/queues/${v}?columns=name,type,arguments&disable_stats=true`)

async function succeed(args: string[], stdin?: string) {
  const outcome = await runRmqctl(broker, ['-q', '-p', vhost, ...args], {
    ...asRmqctl,
    ...(stdin !== undefined && {stdin}),
  })
  expect(outcome.exitCode, outcome.stdout + outcome.stderr).toBe(0)
  return outcome.stdout
}

/** Retries each message of a queue as Celery does: it is published to the exchange and key with which it arrived. */
async function retryAll(queue: string) {
  const connection = await amqp.connect(`${broker.amqpUrl}/${v}`, {noDelay: true})
  onTestFinished(() => connection.close())
  const channel = await connection.createConfirmChannel()
  // `waitForConfirms` reports a missing exchange.
  channel.on('error', () => {})
  const {messageCount} = await channel.checkQueue(queue)
  const messages: GetMessage[] = []
  while (messages.length < messageCount) messages.push((await channel.get(queue, {noAck: true})) as GetMessage)
  for (const {fields, content} of messages) channel.publish(fields.exchange, fields.routingKey, content)
  await channel.waitForConfirms()
}

/**
 * Expects that these queues, and no others, exist and hold these messages in this order after a retry of each, and that no
 * shovel is left.
 */
async function expectMessages(expected: Record<string, string[]>) {
  const found: Record<string, string[]> = {}
  for (const name of Object.keys(expected)) await retryAll(name)
  for (const {name} of await listQueues()) found[name] = await drainQueue(broker, vhost, name)
  expect(found).toEqual(expected)
  expect(await send('GET', `/parameters/shovel/${v}`)).toEqual([])
}

/** Declares the queue `orders` with all messages and a binding. */
async function declareOrders() {
  await declare('orders', {'x-queue-type': 'classic'})
  await send('POST', `/bindings/${v}/e/amq.topic/q/orders`, {routing_key: 'order.#'})
  await fillQueueByExchange(broker, vhost, 'orders', count)
}

const expectBinding = async () =>
  expect(await send('GET', `/bindings/${v}/e/amq.topic/q/orders`)).toMatchObject([{routing_key: 'order.#'}])

describe(`${count} numbered messages arrive once and in order, and can be retried`, () => {
  it('after move_messages', async () => {
    await declareOrders()
    await declare('archive', {'x-queue-type': 'quorum'})
    expect(await succeed(['move_messages', 'orders', 'archive'])).toBe(`${count} messages moved\n`)
    await expectMessages({orders: [], archive: ids})
  })

  it('after requeue_messages', async () => {
    await declare('dead')
    await declare('orders', {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead'})
    await fillQueue(broker, vhost, 'orders', count)
    await rejectAll(broker, vhost, 'orders', count)
    await expect.poll(() => send('GET', `/queues/${v}/dead`)).toMatchObject({messages: count})
    expect(await succeed(['requeue_messages', 'dead'])).toContain(`${count} messages requeued to 'orders'`)
    await expectMessages({dead: [], orders: ids})
  })

  it('after a backup with get_messages --remove and a restore with publish_message --from', async () => {
    await declareOrders()
    const backup = await succeed(['get_messages', 'orders', '--remove', '--count', '999', '--formatter', 'json_stream'])
    await expectMessages({orders: []})
    expect(await succeed(['publish_message', '--from', '-'], backup)).toBe(`${count} messages published\n`)
    await expectMessages({orders: ids})
  })

  it('after a restore of messages whose exchange no longer exists', async () => {
    await declare('orders')
    const lines = ids.map((payload) =>
      JSON.stringify({queue: 'orders', exchange: 'gone', routing_key: 'paid', payload}),
    )
    await succeed(['publish_message', '--from', '-'], lines.join('\n'))
    await expectMessages({orders: ids})
    await succeed(['delete_queue', 'orders'])
    expect(await succeed(['list_exchanges', 'name'])).not.toContain('rmqctl')
  })

  it('after apply --replace', async () => {
    await declareOrders()
    const file = writeDefinitionsFile('queues: [{name: orders, type: classic, arguments: {x-max-length: 5000}}]')
    await succeed(['apply', '--replace', file])
    expect(await listQueues()).toMatchObject([{name: 'orders', arguments: {'x-max-length': 5000}}])
    await expectBinding()
    await expectMessages({orders: ids})
  })

  it('after convert_queues', async () => {
    await declareOrders()
    await succeed(['convert_queues'])
    expect(await listQueues()).toMatchObject([{name: 'orders', type: 'quorum'}])
    await expectBinding()
    await expectMessages({orders: ids})
  })
})
