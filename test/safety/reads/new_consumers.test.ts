// @versions 3.13.7 4.2.5 4.3

import {mkdtemp, rm} from 'node:fs/promises'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {setTimeout as sleep} from 'node:timers/promises'
import amqp from 'amqplib'
import {afterAll, describe, it, type TestContext, vi} from 'vitest'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {fillQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

// The tests mostly wait for statistics.
vi.setConfig({maxConcurrency: 7})

const broker = await startNode()
afterAll(broker.stop)

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const pollOptions = {timeout: 30_000, interval: 100}
await send('PUT', '/users/worker', {password: 's3cret', tags: ''})

/** Creates the queues `busy` and `idle` with three messages each, and waits for their statistics. */
async function prepare(vhost: string, type = 'classic') {
  await createVhost(broker, vhost, ['guest', 'worker'])
  for (const name of ['busy', 'idle']) {
    await send('PUT', `/queues/${vhost}/${name}`, {durable: true, arguments: {'x-queue-type': type}})
    await fillQueue(broker, vhost, name, 3)
  }
  const isReported = ({consumers}: {consumers?: number}) => consumers === 0
  await vi.waitUntil(async () => (await send('GET', `/queues/${vhost}`)).every(isReported), pollOptions)
  return (...argv: string[]) => runRmqctl(broker, [...argv, '-p', vhost], asRmqctl)
}

async function connect({onTestFinished}: TestContext, vhost: string) {
  const connection = await amqp.connect(`${broker.amqpUrl.replace(/\/\/.*@/, '//worker:s3cret@')}/${vhost}`)
  onTestFinished(() => connection.close())
  const channel = await connection.createChannel()
  await channel.prefetch(1)
  return channel
}

/** Returns just after the broker has collected consumers, so that the next one stays unlisted for five seconds. */
async function awaitCollection(): Promise<void> {
  const connection = await amqp.connect(broker.amqpUrl)
  const channel = await connection.createChannel()
  const {queue} = await channel.assertQueue('', {exclusive: true})
  await channel.consume(queue, () => {})
  await vi.waitUntil(async () => JSON.stringify(await send('GET', '/consumers/%2F')).includes(queue), pollOptions)
  await connection.close()
}

async function startWorker(context: TestContext, vhost: string) {
  await awaitCollection()
  const channel = await connect(context, vhost)
  await channel.consume('busy', () => {})
  return channel
}

describe.concurrent('right after a consumer has subscribed,', () => {
  it.for(['classic', 'quorum'])('consumers=0 purges only the other %s queue', async (type, context) => {
    const run = await prepare(`purged-${type}`, type)
    const channel = await startWorker(context, `purged-${type}`)
    context.expect(await run('purge_queue', '--where', 'consumers=0', '--yes')).toMatchObject({exitCode: 0})
    context.expect(await channel.checkQueue('busy')).toMatchObject({messageCount: 2})
    context.expect(await channel.checkQueue('idle')).toMatchObject({messageCount: 0})
  })

  it('consumers=0 does not select the source of a shovel in another virtual host', async ({expect}) => {
    const run = await prepare('shovelled')
    await awaitCollection()
    const value = {'src-uri': 'amqp:///shovelled', 'src-queue': 'busy', 'dest-uri': 'amqp://', 'dest-queue': 'copy'}
    await send('PUT', '/parameters/shovel/%2F/new', {value})
    await vi.waitUntil(async () => (await send('GET', '/shovels/%2F'))[0]?.state === 'running', pollOptions)
    const {stdout} = await run('delete_queue', '--where', 'consumers=0', '--formatter', 'json')
    expect(JSON.parse(stdout)).toMatchObject([{name: 'idle'}])
  })

  it('consumers=0 fails as a check, and passes for the other queue', async (context) => {
    const run = await prepare('checked')
    await startWorker(context, 'checked')
    const outcomes = await Promise.all(['busy', 'idle'].map((name) => run('check_queue', name, 'consumers=0')))
    context
      .expect(outcomes)
      .toMatchObject([{exitCode: 69, stderr: context.expect.stringContaining('consumers is 1')}, {exitCode: 0}])
  })

  it.for([
    ['list_consumers queue_name', 'busy\n'],
    ['list_queues name consumers', 'busy\t1\nidle\t0\n'],
  ] as const)('%s shows it', async ([command, stdout], context) => {
    const vhost = command.replaceAll(' ', '-')
    const run = await prepare(vhost)
    await startWorker(context, vhost)
    context.expect(await run('-s', ...command.split(' '))).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('list_queues --all-vhosts counts it', async (context) => {
    await prepare('everywhere')
    await startWorker(context, 'everywhere')
    const argv = ['list_queues', '-s', '--all-vhosts', '--where', 'vhost=everywhere', 'name', 'consumers']
    context.expect((await runRmqctl(broker, argv, asRmqctl)).stdout).toBe('busy\t1\nidle\t0\n')
  })
})

describe.concurrent('there is no wait for consumers', () => {
  // A command that has to wait refuses a shorter timeout at once.
  it('in a virtual host without clients', async ({expect}) => {
    const run = await prepare('unused')
    expect(await run('check_queue', 'idle', 'consumers=0', '-t', '5')).toMatchObject({exitCode: 0})
    const {stdout} = await run('purge_queue', '--where', 'consumers=0', '--yes', '-t', '5')
    expect(stdout).toContain('2 queues were purged.')
  })

  it.for(['classic', 'quorum'])('in a list of a new %s queue', async (type, {expect}) => {
    const vhost = `new-${type}`
    await createVhost(broker, vhost)
    await send('PUT', `/queues/${vhost}/q`, {durable: true, arguments: {'x-queue-type': type}})
    const argv = ['list_queues', '-s', '-p', vhost, 'name', 'messages', 'consumers', '--trace-http']
    const {stdout, stderr} = await runRmqctl(broker, argv, asRmqctl)
    expect(stdout).toBe('q\t0\t0\n')
    expect(stderr).not.toContain(`/api/queues/${vhost}/q?`)
  })

  it('in a list, if a user with a new connection also has an older one', async (context) => {
    const run = await prepare('reconnecting')
    await connect(context, 'reconnecting')
    await vi.waitUntil(async () => (await send('GET', '/vhosts/reconnecting/connections')).length > 0, pollOptions)
    await startWorker(context, 'reconnecting')
    const {stderr} = await run('list_queues', 'name', 'consumers', '--trace-http')
    context.expect(stderr.match(/GET \S*\/api\/consumers/g)).toHaveLength(1)
  })

  it.for([
    'list_queues name messages',
    'check_queue idle consumers>0',
    'doctor',
    'get_messages idle --count 3 --output-file {file}',
    'move_messages idle busy',
  ])('in %s', async (command, context) => {
    const vhost = `quick-${command.split(' ')[0]}`
    const run = await prepare(vhost)
    await startWorker(context, vhost)
    const directory = await mkdtemp(join(tmpdir(), 'rmqctl-'))
    context.onTestFinished(() => rm(directory, {recursive: true}))
    const argv = command.split(' ').map((word) => word.replace('{file}', join(directory, 'backup.jsonl')))
    const {exitCode, stderr} = await run(...argv, '--trace-http')
    context.expect(exitCode, stderr).toBe(command.startsWith('check_queue') ? 69 : 0)
    // Each wait begins with the tracked connections.
    context.expect(stderr).not.toMatch(/\/api\/connections(\/username|\?disable_stats)/)
  })
})

it('delete_queue prints the count of a classic queue, but not the stale one of a quorum queue', async ({expect}) => {
  await createVhost(broker, 'counted')
  for (const [type, suffix] of [
    ['classic', ' with 3 ready messages'],
    ['quorum', ''],
  ] as const) {
    await send('PUT', `/queues/counted/${type}`, {durable: true, arguments: {'x-queue-type': type}})
    await fillQueue(broker, 'counted', type, 3)
    const {stdout} = await runRmqctl(broker, ['delete_queue', '-q', '-p', 'counted', type])
    expect(stdout).toBe(`Queue was successfully deleted${suffix}\n`)
  }
})

it('lists a client whose connections are too short-lived for statistics', async ({expect, onTestFinished}) => {
  await send('PUT', '/users/flapper', {password: 's3cret', tags: ''})
  await createVhost(broker, 'flapping', ['guest', 'flapper'])
  const url = `${broker.amqpUrl.replace(/\/\/.*@/, '//flapper:s3cret@')}/flapping`
  const closings: Promise<unknown>[] = []
  const flap = async () => {
    const connection = (await amqp.connect(url)).on('error', () => {})
    await sleep(1000)
    await connection.close()
  }
  const timer = setInterval(() => closings.push(flap()), 200)
  onTestFinished(async () => {
    clearInterval(timer)
    await Promise.all(closings)
  })
  await sleep(1000)
  for (let run = 0; run < 3; run++) {
    const argv = ['-s', 'list_connections', '-p', 'flapping', 'user', 'connected_at']
    expect((await runRmqctl(broker, argv, asRmqctl)).stdout).toMatch(/^flapper\t/)
  }
})
