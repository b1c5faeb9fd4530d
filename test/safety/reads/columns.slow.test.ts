import amqp from 'amqplib'
import {afterAll, beforeAll, describe, expect, it, onTestFinished} from 'vitest'
import type {Broker, Cluster} from '../../helpers/broker/index.ts'
import {startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {clusterPollOptions, takeDown} from '../../helpers/live/nodes.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {waitForMessages} from '../../helpers/live/statistics.ts'
import {asRmqctl, evalErlang, runRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

let cluster: Cluster
let first: Broker
let third: Broker

const rmqctl = (...args: string[]) => runRmqctl(first, args, asRmqctl)
const listNames = (...args: string[]) => rmqctl('list_queues', '-s', '-p', 'shop', 'name', ...args)
const readJson = async (...args: string[]) => JSON.parse((await rmqctl(...args, '--json')).stdout)

const declare = (node: Broker, vhost: string, name: string, type: string, args: object = {}) =>
  sendRequest(node, 'PUT', `/queues/${vhost}/${name}`, {
    durable: true,
    node: node.node,
    arguments: {'x-queue-type': type, ...args},
  })

async function publish(vhost: string, queue: string, count: number, size: number): Promise<void> {
  const connection = await amqp.connect(`${first.amqpUrl}/${vhost}`)
  const channel = await connection.createConfirmChannel()
  for (let index = 0; index < count; index++) channel.sendToQueue(queue, Buffer.alloc(size), {persistent: true})
  await channel.waitForConfirms()
  await connection.close()
}

/** From 4.3 on, the size of a quorum queue includes more than the payloads. */
const atLeast = (size: number) => expect.toSatisfy((value) => value >= size)

const awaitSize = (vhost: string, name: string, size: number) =>
  expect
    .poll(() => sendRequest(first, 'GET', `/queues/${vhost}?columns=name,message_bytes`), clusterPollOptions)
    .toContainEqual({name, message_bytes: atLeast(size)})

beforeAll(async () => {
  cluster = await startNodes(3)
  ;[first, , third] = cluster.nodes as [Broker, Broker, Broker]
  for (const vhost of ['shop', 'billing', 'cleanup']) await createVhost(first, vhost)
  await declare(first, 'shop', 'small.dlq', 'classic', {'x-max-length': 900})
  await declare(third, 'shop', 'large.dlq', 'quorum', {'x-max-length': 10_000})
  await declare(third, 'shop', 'remote', 'classic')
  await declare(first, 'shop', 'log', 'stream')
  await declare(first, 'billing', 'bills.dlq', 'quorum')
  await publish('shop', 'small.dlq', 1, 1000)
  await publish('shop', 'large.dlq', 5, 1_000_000)
  await publish('shop', 'log', 1, 1000)
  await publish('billing', 'bills.dlq', 101, 1)
})
afterAll(() => cluster?.stop())

describe('while all nodes run', () => {
  it('finds the quorum queue that fills the disk', async () => {
    await awaitSize('shop', 'large.dlq', 5_000_000)
    await awaitSize('shop', 'small.dlq', 1000)
    expect(await listNames('--sort', 'message_bytes', '--reverse', '--limit', '2')).toEqual({
      exitCode: 0,
      stdout: 'large.dlq\nsmall.dlq\n',
      stderr: expect.stringMatching(/^Note: streams report no message_bytes/),
    })
    const argv = ['list_queues', '-s', '-p', 'shop', 'name', 'message_bytes', '--where', 'message_bytes>1MB']
    expect(await readJson(...argv)).toEqual([{name: 'large.dlq', message_bytes: atLeast(5_000_000)}])
    expect((await rmqctl(...argv)).stdout).toBe('large.dlq\t\n')
    expect(await rmqctl('check_queue', '-p', 'shop', 'large.dlq', 'message_bytes>1MB')).toMatchObject({exitCode: 0})
  })

  it('takes the keys of tables as columns', async () => {
    expect(
      await listNames(
        'arguments.x-max-length',
        '--where',
        'arguments.x-max-length>0',
        '--sort',
        'arguments.x-max-length',
      ),
    ).toEqual({
      exitCode: 0,
      stdout: 'small.dlq\t900\nlarge.dlq\t10000\n',
      stderr: '',
    })
    const connection = await amqp.connect(first.amqpUrl, {clientProperties: {product: 'till', version: '2.1'}})
    onTestFinished(() => connection.close())
    const keys = ['product', 'version', 'capabilities.basic.nack'].map((key) => `client_properties.${key}`)
    await expect
      .poll(
        async () => (await rmqctl('list_connections', '-s', ...keys, '--where', `${keys[0]}=till`)).stdout,
        clusterPollOptions,
      )
      .toBe('till\t2.1\ttrue\n')
  })

  it('checks the dead-letter queues of all virtual hosts', async () => {
    await waitForMessages(first, 'billing', 'bills.dlq', 101)
    const argv = ['check_queue', '--all-vhosts', '--match', 'dlq$', '--max']
    expect(await rmqctl(...argv, 'messages=100')).toEqual({
      exitCode: 69,
      stdout: '',
      stderr: `Error: 1 of 3 matching queues is not as expected.\n  queue 'bills.dlq' in vhost 'billing': messages is 101, more than 100.\n`,
    })
    expect(await rmqctl(...argv, 'messages=101', '-o', 'nagios')).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('| queues=3 failed=0 warnings=0 max_messages=101;;101 '),
    })
    expect(await rmqctl('check_queue', '-A', 'bills.dlq', 'messages=101')).toMatchObject({exitCode: 0})
    expect(await rmqctl('check_queue', '-A', '--match', 'misspelt', '-o', 'nagios')).toMatchObject({exitCode: 2})
  })

  it('does not pass for a user who cannot see every virtual host', async () => {
    await sendRequest(first, 'PUT', '/users/watcher', {password: 's3cret', tags: 'monitoring'})
    await sendRequest(first, 'PUT', '/permissions/shop/watcher', {configure: '', write: '', read: ''})
    const argv = ['check_queue', '--match', 'dlq$', 'messages<=100', '--username', 'watcher', '--password', 's3cret']
    // Some versions show a monitoring user the queues of all virtual hosts.
    expect(await rmqctl(...argv, '-A')).toMatchObject({
      exitCode: expect.toBeOneOf([69, 77]),
      stderr: expect.stringContaining("'billing'"),
    })
    expect(await rmqctl(...argv, '-p', 'shop')).toMatchObject({exitCode: 0})
  })

  it('deletes no messages on the strength of a stale size', async () => {
    const names = ['classic', 'quorum'].flatMap((type) => [`${type}-empty`, `${type}-filled`])
    for (const name of names) await declare(third, 'cleanup', name, name.replace(/-.*/, ''))
    for (const name of names) await awaitSize('cleanup', name, 0)
    for (const name of ['classic-filled', 'quorum-filled']) await publish('cleanup', name, 1, 10)
    const {exitCode} = await rmqctl('delete_queue', '-p', 'cleanup', '--where', 'message_bytes=0', '--yes')
    const left = (await rmqctl('list_queues', '-s', '-p', 'cleanup', 'name')).stdout.trim().split('\n')
    // Older versions do not show the Raft state, which proves that a quorum queue is idle.
    if (isVersionAtLeast('3.13.7')) expect([exitCode, left]).toEqual([0, ['classic-filled', 'quorum-filled']])
    else expect([exitCode, left]).toEqual([2, names])
  })
})

describe('while a node is down', () => {
  beforeAll(() => takeDown(third, 'kill -9', first))
  const namesRemote = expect.stringContaining("'remote' is down on node ")

  it('names the queue whose size is unknown, unless it is ruled out', async () => {
    const argv = ['--where', 'type=classic', '--where']
    for (const condition of ['message_bytes=0', 'message_bytes~^$'])
      expect(await listNames(...argv, condition)).toEqual({exitCode: 3, stdout: '', stderr: namesRemote})
    expect(await listNames(...argv, 'name~small', '--where', 'message_bytes>0')).toEqual({
      exitCode: 0,
      stdout: 'small.dlq\n',
      stderr: '',
    })
    expect(await listNames(...argv, 'name~.', '--sort', 'message_bytes', '--limit', '1')).toEqual({
      exitCode: 3,
      stdout: 'small.dlq\n',
      stderr: namesRemote,
    })
  })

  it('does not delete it, and fails its check', async () => {
    expect(
      await rmqctl('delete_queue', '-q', '-p', 'shop', '--match', 'remote', '--where', 'memory~^$', '--yes'),
    ).toEqual({
      exitCode: 0,
      stdout: 'No queues match.\n',
      stderr: namesRemote,
    })
    const check = (pattern: string) => rmqctl('check_queue', '-p', 'shop', '--match', pattern, 'messages<10')
    expect(await check('remote|small')).toMatchObject({exitCode: 69, stderr: expect.stringContaining("'remote'")})
    expect(await check('small')).toMatchObject({exitCode: 0})
  })

  it('does not trust the last size of a queue without quorum', async () => {
    await evalErlang(cluster.nodes[1] as Broker, 'rabbit:stop()')
    const argv = ['-p', 'billing', 'message_bytes>0']
    expect(await rmqctl('check_queue', '--match', 'dlq', ...argv)).toMatchObject({exitCode: 69})
    expect(await rmqctl('list_queues', '-s', '-p', 'billing', '--where', 'message_bytes>0')).toEqual({
      exitCode: 3,
      stdout: '',
      stderr: expect.stringContaining("'bills.dlq' "),
    })
  })
})
