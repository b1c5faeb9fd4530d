import amqp, {type ConfirmChannel, type Options} from 'amqplib'
import {beforeAll, expect, it} from 'vitest'
import type {Broker} from '../../helpers/broker/index.ts'
import {startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

const pollOptions = {timeout: 40_000, interval: 1000}
const asViewer = {RMQCTL_USERNAME: 'viewer', RMQCTL_PASSWORD: 's3cret'}

let first: Broker
/** rmqctl asks a node that does not host the queues or their leaders. */
let third: Broker
let channel: ConfirmChannel
beforeAll(async () => {
  const cluster = await startNodes(3)
  ;[first, , third] = cluster.nodes as [Broker, Broker, Broker]
  await sendRequest(first, 'PUT', '/users/viewer', {password: 's3cret', tags: 'management'})
  await sendRequest(first, 'PUT', '/permissions/%2F/viewer', {configure: '.*', write: '', read: '.*'})
  const connection = await amqp.connect(first.amqpUrl, {clientProperties: {connection_name: 'billing'}})
  channel = await connection.createConfirmChannel()
  return async () => {
    await connection.close()
    await cluster.stop()
  }
})

const run = (argv: string[], env = {}) => runRmqctl(third, argv, {...asRmqctl, env})
const readText = async (name: string) => (await run(['describe_queue', name])).stdout
const readJson = async (name: string, env = {}) =>
  JSON.parse((await run(['describe_queue', name, '--json'], env)).stdout)
const setPolicy = (kind: string, name: string, definition: object) =>
  sendRequest(first, 'PUT', `/${kind}/%2F/${name}`, {pattern: `^${name}$`, 'apply-to': 'queues', definition})

async function publish(name: string, count: number, bytes = 100, options: Options.Publish = {}): Promise<void> {
  for (let index = 0; index < count; index++) {
    channel.sendToQueue(name, Buffer.alloc(bytes), options)
    await channel.waitForConfirms()
  }
}

it.each(['classic', 'quorum'])('counts what the limits of a %s queue count', async (type) => {
  await setPolicy('policies', type, {'max-length': 50, 'max-length-bytes': 100_000})
  await setPolicy('operator-policies', type, {'max-length': 20})
  await channel.assertQueue(type, {arguments: {'x-queue-type': type, 'x-max-length': 30}})
  await publish(type, 18, 1000)
  for (let index = 0; index < 3; index++) await channel.get(type)
  const limits = [
    {name: 'max-length', limit: 20, used: 15},
    // From 4.3 on, a quorum queue counts metadata too.
    {name: 'max-length-bytes', limit: 100_000, used: expect.closeTo(15_000, -3)},
  ]
  await expect.poll(() => readJson(type), pollOptions).toMatchObject({limits})
  expect(await readJson(type, asViewer)).toMatchObject({limits, oldest_message_age_seconds: null})
  await publish(type, 10, 1000)
  await expect
    .poll(() => readText(type), pollOptions)
    .toMatch(/messages +23: .*limits used +20 of 20 messages, 2\d kB of 100 kB/s)
})

it('counts the unconfirmed dead letters of a quorum queue', async () => {
  const deadLettering = {'x-dead-letter-exchange': 'missing', 'x-dead-letter-strategy': 'at-least-once'}
  const args = {'x-queue-type': 'quorum', 'x-max-length': 20, 'x-overflow': 'reject-publish', ...deadLettering}
  await channel.assertQueue('held', {arguments: args})
  await publish('held', 2, 100, {expiration: 1})
  await publish('held', 3)
  await expect.poll(() => readJson('held'), pollOptions).toMatchObject({messages_ready: 3, limits: [{used: 5}]})
})

it('shows the age of the oldest message, but not of one that was purged or of the highest priority', async () => {
  const timestamp = Math.floor(Date.now() / 1000) - 3 * 3600
  await channel.assertQueue('ranked', {maxPriority: 5})
  await channel.assertQueue('aged')
  for (const name of ['ranked', 'aged']) {
    await publish(name, 5, 100, {timestamp})
    await publish(name, 1, 100, {timestamp: timestamp + 9000, priority: 5})
  }
  await expect.poll(() => readText('aged'), pollOptions).toMatch(/oldest +at least 3 hours/)
  await expect
    .poll(() => readJson('ranked'), pollOptions)
    .toMatchObject({head_message_timestamp: timestamp + 9000, oldest_message_age_seconds: null})
  await channel.purgeQueue('aged')
  await publish('aged', 1)
  expect(await readText('aged')).toMatch(/oldest +unknown/)
})

it("shows a stream's segments, and no size that the API lacks", async () => {
  const args = {'x-queue-type': 'stream', 'x-stream-max-segment-size-bytes': 10_000, 'x-max-length-bytes': 1_000_000}
  await channel.assertQueue('log', {arguments: args})
  await publish('log', 5, 6000)
  await expect
    .poll(() => readJson('log'), pollOptions)
    .toMatchObject({
      messages: expect.toSatisfy((count) => count > 0),
      segments: isVersionAtLeast('3.13') ? 3 : null,
      max_segment_size: {bytes: 10_000, source: 'argument'},
      limits: [{name: 'max-length-bytes', limit: 1_000_000, used: null}],
      oldest_message_age_seconds: isVersionAtLeast('4.3') ? expect.toSatisfy((age) => age > 0 && age < 60) : null,
    })
  expect(await readText('log')).toContain('each up to 10 kB; retention removes only whole segments')
})

it('names the owner of an exclusive queue, whose closing deletes it', async () => {
  const owner = await amqp.connect(first.amqpUrl, {clientProperties: {connection_name: 'caller'}})
  owner.on('error', () => {})
  const ownChannel = await owner.createChannel()
  await ownChannel.assertQueue('replies', {exclusive: true})
  const runOnItsNode = (command: string) => runRmqctl(first, [command, 'replies'], asRmqctl)
  await expect
    .poll(async () => (await runOnItsNode('describe_queue')).stdout, pollOptions)
    .toMatch(/owner +caller \(amqplib .*, user guest, /)
  expect((await runOnItsNode('delete_queue')).stderr).toMatch(/close_connection '127/)
  expect(await readText('replies')).toContain(`unknown: only a URL of ${first.node} shows it`)
  await ownChannel.consume('replies', () => {})
  await expect.poll(() => readJson('replies'), pollOptions).toMatchObject({owner: {name: 'caller'}})
  const {connections} = (await readJson('replies')).owner
  expect((await readJson('replies', asViewer)).owner).toMatchObject({name: '', user: 'guest', connections})
  const {exitCode, stderr} = await run(['delete_queue', 'replies'])
  expect(exitCode).toBe(65)
  const [, name = '', reason = ''] = /close_connection '(.+)' '(.+)'/.exec(stderr) ?? []
  expect([name]).toEqual(connections)
  expect(await run(['close_connection', name, reason])).toMatchObject({exitCode: 0})
  await expect.poll(() => run(['describe_queue', 'replies']), pollOptions).toMatchObject({exitCode: 65})
})

it("names the user of another user's consumer in JSON", async () => {
  await channel.assertQueue('work')
  await channel.consume('work', () => {})
  await expect
    .poll(() => readJson('work', asViewer), pollOptions)
    .toMatchObject({consumers: [{client: {user: 'guest', host: '127.0.0.1'}}]})
})
