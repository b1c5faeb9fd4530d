import {createHash} from 'node:crypto'

import amqp from 'amqplib'
import {beforeAll, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {type Broker, startBroker} from '../helpers/broker/index.ts'
import {drainQueue, fillQueue} from '../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {targetVersion} from './states.ts'

let source: Broker
let target: Broker
beforeAll(async () => {
  const brokers = await Promise.all(
    [inject('version'), targetVersion].map((version) => startBroker({version, hasDefaultIntervals: true})),
  )
  ;[source, target] = brokers as [Broker, Broker] & typeof brokers
  return () => Promise.all(brokers.map(({stop}) => stop()))
})

const backlog = 2000
const toIds = (from: number, to: number) => Array.from({length: to - from}, (_, index) => String(from + index))

async function migrate(...args: string[]): Promise<string> {
  const [from, to] = [source, target].map(({url}) => url.replace('//', '//guest:guest@'))
  const {exitCode, stdout, stderr} = await runRmqctl(
    target,
    ['migrate', ...args, '--from', `${from}`, '--to', `${to}`],
    asRmqctl,
  )
  expect(exitCode, stdout + stderr).toBe(0)
  return stdout
}

/** Publishes to the exchange `events` as the user `shop`, with confirms. */
async function publish({amqpPort}: Broker, ids: string[]): Promise<void> {
  const connection = await amqp.connect(`amqp://shop:s3cret@127.0.0.1:${amqpPort}/shop`)
  const channel = await connection.createConfirmChannel()
  for (const id of ids) channel.publish('events', 'order.paid', Buffer.from(id), {persistent: true})
  await channel.waitForConfirms()
  await connection.close()
}

/** A password hash as RabbitMQ 3.5 stored it, which clusters keep through all upgrades. */
function hashWithMd5(password: string): string {
  const salt = Buffer.from('salt')
  return Buffer.concat([salt, createHash('md5').update(salt).update(password).digest()]).toString('base64')
}

it(`moves a whole cluster to ${targetVersion} with every message, and its users can log in`, async () => {
  const put = (path: string, body: object) => sendRequest(source, 'PUT', path, body)
  await put('/users/shop', {password: 's3cret', tags: 'management,policymaker'})
  const legacyUser = {
    name: 'veteran',
    password_hash: hashWithMd5('hunter2'),
    hashing_algorithm: 'rabbit_password_hashing_md5',
    tags: 'monitoring',
  }
  await sendRequest(source, 'POST', '/definitions', {users: [legacyUser]})
  await createVhost(source, 'shop', ['guest', 'shop'])
  await put('/policies/shop/mirrored', {
    pattern: '',
    'apply-to': 'queues',
    definition: {'ha-mode': 'all', 'max-length': 100_000},
  })
  await put('/exchanges/shop/events', {type: 'topic', durable: true})
  await put('/queues/shop/orders', {durable: true})
  await sendRequest(source, 'POST', '/bindings/shop/e/events/q/orders', {routing_key: 'order.#'})
  await put('/queues/%2F/jobs', {durable: true})
  await fillQueue(source, 'shop', 'orders', backlog)
  await fillQueue(source, '/', 'jobs', backlog)

  expect(await migrate('plan')).toMatch(/\+ queue +orders/)
  await migrate('start', '--queue-type', 'quorum')
  await publish(target, toIds(backlog, backlog + 100))
  await publish(source, toIds(backlog + 100, backlog + 200))
  for (const vhost of ['shop', '/']) await migrate('switch', '-p', vhost, '--all')
  await publish(source, toIds(backlog + 200, backlog + 300))
  await expect.poll(() => migrate('status', '--formatter', 'json')).not.toMatch(/"old":[^0]/)
  await expect.poll(async () => (await sendRequest(source, 'GET', '/connections?columns=user')).length).toBe(2)
  await migrate('finish')

  // The messages that are in flight during a switch may arrive twice.
  expect(new Set(await drainQueue(target, 'shop', 'orders'))).toEqual(new Set(toIds(0, backlog + 300)))
  expect(new Set(await drainQueue(target, '/', 'jobs'))).toEqual(new Set(toIds(0, backlog)))
  expect(await sendRequest(target, 'GET', '/queues/shop/orders')).toMatchObject({type: 'quorum'})
  const whoami = async (username: string, password: string) =>
    (await callApi({...target, username, password}, 'GET', '/whoami')).body
  expect(await whoami('shop', 's3cret')).toMatchObject({tags: ['management', 'policymaker']})
  expect(await whoami('veteran', 'hunter2')).toMatchObject({tags: ['monitoring']})
})
