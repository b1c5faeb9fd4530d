// @versions 3.10.8 4.2.5

import {setTimeout} from 'node:timers/promises'
import amqp from 'amqplib'
import {afterAll, beforeAll, describe, expect, it, onTestFinished} from 'vitest'
import {callApi} from '../../helpers/broker/api.ts'
import {InterceptingProxy} from '../../helpers/intercepting_proxy.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

const vhost = 'selected'
const all = {configure: '.*', write: '.*', read: '.*'}
const url = `${broker.amqpUrl}/${vhost}`

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const segment = encodeURIComponent
const names = async (kind = 'queues') =>
  ((await send('GET', `/${kind}/${vhost}?columns=name&disable_stats=true`)) as {name: string}[])
    .map(({name}) => name)
    .sort()
const publish = (queue: string) =>
  send('POST', `/exchanges/${vhost}/amq.default/publish`, {
    properties: {delivery_mode: 2},
    routing_key: queue,
    payload: 'x',
    payload_encoding: 'string',
  })
const run = (...argv: string[]) => runRmqctl(broker, argv, asRmqctl)

beforeAll(async () => {
  await send('PUT', `/vhosts/${vhost}`, {})
  await send('PUT', `/permissions/${vhost}/${broker.username}`, all)
})
afterAll(() => callApi(broker, 'DELETE', `/vhosts/${vhost}`))

describe('a condition on messages', () => {
  beforeAll(async () => {
    for (const type of ['classic', 'quorum'])
      for (const name of ['empty', 'filled'])
        await send('PUT', `/queues/${vhost}/m-${name}-${type}`, {durable: true, arguments: {'x-queue-type': type}})
    await send('PUT', `/queues/${vhost}/m-stream`, {durable: true, arguments: {'x-queue-type': 'stream'}})
  })
  const argv = ['delete_queue', '-p', vhost, '--match', '^m-', '--where', 'messages=0', '--yes']
  const left = async () => (await names()).filter((name) => name.startsWith('m-'))

  it('does not rely on the stale count of a stream', async () => {
    for (const queue of ['m-filled-quorum', 'm-filled-classic']) await publish(queue)
    const {exitCode, stderr} = await run(...argv)
    expect({exitCode, stderr}).toEqual({exitCode: 2, stderr: expect.stringContaining('Add --allow-data-loss')})
    expect(await left()).toHaveLength(5)
  })

  it('deletes classic queues that are empty at this moment', async () => {
    expect(await run(...argv, '--where', 'type=classic')).toMatchObject({exitCode: 0})
    expect(await left()).toEqual(['m-empty-quorum', 'm-filled-classic', 'm-filled-quorum', 'm-stream'])
  })

  it('deletes the others with --allow-data-loss', async () => {
    expect(await run(...argv, '--where', 'name~empty', '--allow-data-loss')).toMatchObject({exitCode: 0})
    expect(await left()).toEqual(['m-filled-classic', 'm-filled-quorum', 'm-stream'])
  })
})

it('purges what matches, and reports which queues cannot be purged', async () => {
  await send('PUT', `/queues/${vhost}/p-classic`, {durable: true})
  await send('PUT', `/queues/${vhost}/p-stream`, {durable: true, arguments: {'x-queue-type': 'stream'}})
  await publish('p-classic')
  const {exitCode, stdout} = await run('purge_queue', '-p', vhost, '--match', '^p-', '--yes')
  expect({exitCode, stdout}).toEqual({
    exitCode: 3,
    stdout: expect.stringContaining('Not purged (a stream cannot be purged):\n  p-stream\n'),
  })
  expect(await run('check_queue', '-p', vhost, 'p-classic', 'messages=0')).toMatchObject({exitCode: 0})
})

it('keeps a queue that stops matching while its listing is on the way', async () => {
  for (const name of ['slow-empty', 'slow-filled']) await send('PUT', `/queues/${vhost}/${name}`, {durable: true})
  const proxy = new InterceptingProxy(broker.url)
  onTestFinished(proxy.close)
  const proxyUrl = await proxy.http(async (request, response) => {
    const {status, headers, body} = await proxy.forward(request)
    if (request.url?.startsWith(`/api/queues/${vhost}?`) && request.url.includes('messages'))
      await Promise.all([publish('slow-filled'), publish('slow-filled'), setTimeout(6000)])
    response.writeHead(status, headers).end(body)
  })
  const argv = ['delete_queue', '-p', vhost, '--match', '^slow-', '--where', 'messages<2', '--yes']
  expect((await run(...argv, '--url', proxyUrl)).stdout).toContain('(it no longer matches):\n  slow-filled\n')
  expect((await names()).filter((name) => name.startsWith('slow-'))).toEqual(['slow-filled'])
})

it('finds a tag among the others of a user', async () => {
  await send('PUT', '/users/tagged-boss', {password: 's3cret', tags: 'monitoring,administrator'})
  await send('PUT', '/users/tagged-clerk', {password: 's3cret', tags: 'monitoring'})
  const remove = (where: string) =>
    runRmqctl(broker, ['delete_user', '--match', '^tagged-', '--where', where, '--yes'], asRmqctl)
  const left = async () => JSON.stringify(await send('GET', '/users')).match(/tagged-\w+/g)
  await remove('tags!=administrator')
  expect(await left()).toEqual(['tagged-boss'])
  await remove('tags=administrator')
  expect(await left()).toBeNull()
})

it('sees the consumers of other users, even with limited permissions', async () => {
  const restrictedUser = {RMQCTL_USERNAME: 'selecting', RMQCTL_PASSWORD: 's3cret'}
  await send('PUT', '/users/selecting', {password: 's3cret', tags: 'management'})
  await send('PUT', `/permissions/${vhost}/selecting`, all)
  await send('PUT', `/queues/${vhost}/busy`, {durable: true})
  const client = await amqp.connect(url)
  const channel = await client.createChannel()
  await channel.prefetch(1)
  await channel.consume('busy', () => {})
  await Promise.all([publish('busy'), publish('busy')])
  const consumers = async () => (await send('GET', `/queues/${vhost}/busy`)).consumers
  await expect.poll(consumers, {timeout: 20_000}).toBe(1)
  const argv = ['purge_queue', '-p', vhost, '--match', '^busy$', '--where', 'consumers=0', '--yes']
  const {stdout} = await runRmqctl(broker, argv, {...asRmqctl, env: restrictedUser})
  expect(stdout).toContain('No queues match.')
  expect(await run('check_queue', '-p', vhost, 'busy', 'messages=2')).toMatchObject({exitCode: 0})
  await client.close()
  await send('DELETE', '/users/selecting')
})

describe('a pattern that matches everything', () => {
  it('skips built-in exchanges', async () => {
    const before = await names('exchanges')
    await send('PUT', `/exchanges/${vhost}/${segment('ä/b "c"')}`, {type: 'fanout', durable: true})
    expect(await run('delete_exchange', '-p', vhost, '--match', '.*', '--yes')).toMatchObject({exitCode: 0})
    expect(await names('exchanges')).toEqual(before)
  })

  it('deletes policies', async () => {
    for (const name of ['one', 'ä/b "c"'])
      await send('PUT', `/policies/${vhost}/${segment(name)}`, {pattern: '^none$', definition: {'max-length': 9}})
    expect(await run('clear_policy', '-p', vhost, '--match', '.*', '--yes')).toMatchObject({exitCode: 0})
    expect(await names('policies')).toEqual([])
  })

  it('cannot delete the current user, or the virtual host /', async () => {
    const {exitCode, stdout} = await run('delete_user', '--match', `^${broker.username}$`, '--yes')
    expect({exitCode, stdout}).toEqual({exitCode: 0, stdout: expect.stringContaining('No users match.')})
    expect(await run('delete_vhost', '--match', '^/$', '--yes')).toMatchObject({exitCode: 0})
    await send('GET', '/vhosts/%2F')
    await send('GET', `/users/${broker.username}`)
  })

  it('deletes users and virtual hosts that match', async () => {
    for (const name of ['selected-1', 'selected-2']) {
      await send('PUT', `/users/${name}`, {password: 's3cret', tags: ''})
      await send('PUT', `/vhosts/${name}`, {})
    }
    for (const command of ['delete_user', 'delete_vhost'])
      expect(await run(command, '--match', '^selected-', '--yes')).toMatchObject({exitCode: 0})
    for (const path of ['users', 'vhosts'])
      for (const name of ['selected-1', 'selected-2'])
        expect(await callApi(broker, 'GET', `/${path}/${name}`)).toMatchObject({status: 404})
  })
})

it('closes the connections of one application', async () => {
  const open = (name: string) => amqp.connect(url, {clientProperties: {connection_name: name}})
  const [closed, stays] = await Promise.all([open('batch-job'), open('web')])
  closed.on('error', () => {})
  const isClosed = new Promise((resolve) => closed.once('close', resolve))
  const argv = ['close_connection', '--where', 'user_provided_name=batch-job', '--yes', 'maintenance']
  const listNames = () => send('GET', `/vhosts/${vhost}/connections?columns=user_provided_name`)
  await expect
    .poll(listNames)
    .toEqual(expect.arrayContaining([{user_provided_name: 'batch-job'}, {user_provided_name: 'web'}]))
  expect((await run(...argv)).stdout).toContain('1 connection was closed.')
  await isClosed
  const channel = await stays.createChannel()
  await channel.close()
  await stays.close()
})

it('closes by --match the connections that have just opened with a client-provided name', async () => {
  const open = (name: string) => amqp.connect(url, {clientProperties: {connection_name: name}})
  const [stays, ...targets] = await Promise.all([open('mailer-test'), open('mailer'), open('mailer')])
  onTestFinished(() => stays.close())
  const closings = targets.map((each) => new Promise((resolve) => each.on('error', () => {}).once('close', resolve)))
  const listed = await run(
    'list_connections',
    '--match',
    '^mailer$',
    'user_provided_name',
    'client_properties',
    '--json',
  )
  expect(JSON.parse(listed.stdout)).toMatchObject(targets.map(() => ({user_provided_name: 'mailer'})))
  const {stdout} = await run('close_connection', '--match', '^mailer$', '--yes', 'maintenance')
  expect(stdout).toContain('2 connections were closed.')
  await Promise.all(closings)
  await (await stays.createChannel()).close()
})
