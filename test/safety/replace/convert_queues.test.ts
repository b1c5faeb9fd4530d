import {setTimeout as sleep} from 'node:timers/promises'
import amqp from 'amqplib'
import {afterAll, describe, expect, inject, it, onTestFinished} from 'vitest'
import {callApi} from '../../helpers/broker/api.ts'
import {InterceptingProxy} from '../../helpers/intercepting_proxy.ts'
import {getConnectionLimit, runUntil} from '../../helpers/live/interruptions.ts'
import {PythonWorker, pythonLibraries} from '../../helpers/live/python_worker.ts'
import {drainQueue, fillQueueByExchange, rejectAll} from '../../helpers/live/queue_messages.ts'
import {RandomKiller} from '../../helpers/live/random_kills.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {waitForConsumers, waitForDefaultExchangePublisher} from '../../helpers/live/statistics.ts'
import {asRmqctl, runRmqctlInNewProcess, spawnRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'
import {omitLasting} from './lasting_exchanges.ts'
import {expectNoLoss, Worker} from './worker.ts'

const version = inject('version')
const isOld = version === '3.10.8'
const hasTransientQueues = !isVersionAtLeast('4.3')
afterAll(async () => {
  for (const vhost of [
    'upgraded',
    'typed',
    'shared',
    'killed',
    'busy',
    'late',
    'later',
    'counted',
    'rejecting',
    'resumed',
  ])
    await callApi(broker, 'DELETE', `/vhosts/${vhost}`)
  await callApi(broker, 'DELETE', '/users/worker')
})

const e = encodeURIComponent
/** With RMQCTL_TEST_FULL, there are forty queues with 105,000 messages. */
const [count, times] = process.env.RMQCTL_TEST_FULL ? [3000, 5] : [200, 2]
const numbers = Array.from({length: count}, (_, at) => `${at}`)

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)

const kinds: Record<string, {durable?: boolean; auto_delete?: boolean; arguments?: object}> = {
  'ä/b "c"': {},
  plain: {},
  letters: {arguments: {'x-dead-letter-exchange': 'events', 'x-message-ttl': 3_600_000}},
  priorities: {arguments: {'x-max-priority': 5}},
  lazy: {arguments: {'x-queue-mode': 'lazy'}},
  ...(hasTransientQueues && {transient: {durable: false}}),
  passing: {auto_delete: true},
  quorum: {arguments: {'x-queue-type': 'quorum'}},
}
const staying = new Set(['transient', 'passing'])

async function build(vhost: string) {
  const v = e(vhost)
  await send('PUT', '/users/worker', {password: 's3cret', tags: ''})
  await createVhost(broker, vhost, ['guest', 'worker'])
  await send('PUT', `/exchanges/${v}/events`, {type: 'topic', durable: true})
  // Quorum queues ignore a policy with queue-mode, and would follow the other one, which keeps a single message.
  const policy = (priority: number, definition: object) => ({pattern: '.*', 'apply-to': 'queues', priority, definition})
  await send('PUT', `/policies/${v}/usual`, policy(5, {'queue-mode': 'lazy', 'max-length': 100_000}))
  await send('PUT', `/policies/${v}/strict`, policy(1, {'max-length': 1}))
  const names = Object.entries(kinds).flatMap(([kind, extra]) =>
    Array.from({length: times}, (_, at) => ({kind, name: at === 0 ? kind : `${kind} ${at}`, extra})),
  )
  for (const {name, extra} of names) {
    await send('PUT', `/queues/${v}/${e(name)}`, {durable: true, ...extra})
    await send('POST', `/bindings/${v}/e/events/q/${e(name)}`, {routing_key: `${name}.#`})
  }
  for (const {name, kind} of names) if (kind !== 'quorum') await fillQueueByExchange(broker, vhost, name, count)
  return names
}

const bindingsOf = async (vhost: string) =>
  omitLasting(await send('GET', `/bindings/${e(vhost)}`))
    .map((binding) => JSON.stringify(binding))
    .sort()

const convert = (vhost: string, ...extra: string[]) =>
  runRmqctlInNewProcess(broker, ['convert_queues', '-p', vhost, ...extra], asRmqctl)

async function expectConverted(vhost: string, names: Awaited<ReturnType<typeof build>>) {
  const found = await send('GET', `/queues/${e(vhost)}?columns=name,type`)
  for (const {kind, name} of names) {
    const type = found.find((queue: {name: string}) => queue.name === name)?.type
    expect([name, type]).toEqual([name, staying.has(kind) ? 'classic' : 'quorum'])
    const all = kind === 'quorum' ? numbers : await drainQueue(broker, vhost, name)
    expect([name, all.length, numbers.filter((each) => !all.includes(each))]).toEqual([name, count, []])
  }
}

describe('convert_queues', {timeout: 600_000}, () => {
  it('keeps all messages and bindings, and clients resume', async () => {
    const vhost = 'upgraded'
    const names = await build(vhost)
    await send('PUT', '/user-limits/worker/max-connections', {value: 7})
    const clients = [
      new Worker(broker.amqpPort, vhost, true),
      ...pythonLibraries.map((library) => new PythonWorker(broker.amqpPort, vhost, library)),
    ]
    await Promise.all(clients.map((client) => client.start()))
    const before = await bindingsOf(vhost)
    await waitForConsumers(broker, vhost, ['jobs', ...pythonLibraries])
    const checked = await runRmqctlInNewProcess(broker, ['check_upgrade', '4.3'], asRmqctl)
    if (hasTransientQueues) expect(checked.stdout).toMatch(/^blocker +queues "transient", /m)
    const refused = await convert(vhost, '--disconnect')
    expect(refused).toMatchObject({exitCode: 2, stderr: expect.stringContaining('with x-max-priority fail with 406')})
    // These clients declare their queues without a type, and 3.10.8 cannot change the default.
    const options = ['--ignore-clients', ...(isOld ? ['--match', `^(?!(jobs|${pythonLibraries.join('|')})$).`] : [])]
    const first = await convert(vhost, ...options)
    if (hasTransientQueues) expect(first.stderr).toContain('stay classic, because they are not durable.')
    expect(first).toMatchObject({exitCode: 2, stderr: expect.stringContaining('the plan needs --disconnect.')})
    expect(first.stdout).toContain('temporarily blocks clients of worker')
    if (isOld)
      expect(refused.stderr).toMatch(
        /"jobs" stays classic: declarations without x-queue-type: quorum fail .* worker \(/,
      )
    // 4.0 to 4.2 do not report global prefetch. Celery uses it, and looks like any other kombu client.
    const isSuspect = isVersionAtLeast('4.0') && !isVersionAtLeast('4.3')
    if (isSuspect) expect(refused.stderr).toMatch(/"kombu" stays classic: kombu \(py-amqp .*\) may use global QoS/)
    const done = await convert(vhost, '--disconnect', ...options)
    expect(done.exitCode, done.stdout + done.stderr).toBe(0)
    for (const client of clients) {
      const handled = client.done.length
      await expect.poll(() => client.done.length, {timeout: 60_000}).toBeGreaterThan(handled + 5)
      await client.stop()
      expect(client.reconnects).toBeGreaterThan(0)
      await expectNoLoss(broker, vhost, client)
      expect((await send('GET', `/queues/${e(vhost)}/${client.queue}`)).type).toBe(isOld ? 'classic' : 'quorum')
    }
    expect(await bindingsOf(vhost)).toEqual(before)
    expect((await send('GET', '/user-limits/worker'))[0].value).toEqual({'max-connections': 7})
    if (!isOld) expect((await send('GET', `/vhosts/${e(vhost)}`)).default_queue_type).toBe('quorum')
    await expectConverted(vhost, names)
  })

  it('keeps the dead letters of a queue whose policy is for classic queues alone', {skip: isOld}, async () => {
    await createVhost(broker, 'typed')
    for (const name of ['jobs', 'failed']) await send('PUT', `/queues/typed/${name}`, {durable: true})
    const definition = {'dead-letter-exchange': '', 'dead-letter-routing-key': 'failed'}
    await send('PUT', '/policies/typed/letters', {pattern: '^jobs$', 'apply-to': 'classic_queues', definition})
    expect(await convert('typed', 'jobs')).toMatchObject({exitCode: 0})
    await fillQueueByExchange(broker, 'typed', 'jobs', 1)
    await rejectAll(broker, 'typed', 'jobs', 1)
    await expect.poll(() => drainQueue(broker, 'typed', 'failed'), {interval: 500}).toEqual(['0'])
  })

  it.for([
    ['rejecting', undefined],
    ['resumed', /^PUT \/api\/queues\/resumed\/rmqctl-queue-/],
    ['resumed', /^DELETE \/api\/queues\/resumed\/jobs/],
  ] as const)(
    'keeps what a worker in %s dead-letters through the default exchange, if killed at %s',
    async ([vhost, trigger]) => {
      await callApi(broker, 'DELETE', `/vhosts/${vhost}`)
      await send('PUT', '/users/worker', {password: 's3cret', tags: ''})
      await createVhost(broker, vhost, ['guest', 'worker'])
      const route = {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'jobs.XQ'}
      await send('PUT', `/queues/${vhost}/jobs`, {durable: true, arguments: route})
      await send('PUT', `/queues/${vhost}/jobs.XQ`, {durable: true, arguments: {'x-message-ttl': 604_800_000}})
      const worker = new Worker(broker.amqpPort, vhost)
      worker.rejects = true
      await worker.start()
      await waitForConsumers(broker, vhost, ['jobs'])
      await waitForDefaultExchangePublisher(broker, vhost)
      // The worker's queue is rarely empty, and the API does not show that its messages have no TTL.
      const options = ['--allow-data-loss', ...(isOld ? ['--ignore-clients'] : [])]
      const refused = await convert(vhost, ...options)
      expect(refused).toMatchObject({exitCode: 2, stderr: expect.stringContaining('--disconnect')})
      if (trigger)
        await runUntil(broker, ['convert_queues', '-p', vhost, '--disconnect', ...options], trigger, (kill) => kill())
      const {exitCode, stdout, stderr} = await convert(vhost, '--disconnect', ...options)
      expect(exitCode, stdout + stderr).toBe(0)
      const confirmedCount = worker.confirmed.length
      await expect.poll(() => worker.confirmed.length, {timeout: 60_000}).toBeGreaterThan(confirmedCount + 20)
      await worker.stop()
      expect(await send('GET', `/queues/${vhost}?columns=type`)).toEqual([{type: 'quorum'}, {type: 'quorum'}])
      const found = new Set<string>()
      const listMissing = async () => {
        for (const queue of ['jobs', 'jobs.XQ']) for (const id of await drainQueue(broker, vhost, queue)) found.add(id)
        return worker.confirmed.filter((id) => !found.has(id))
      }
      await expect.poll(listMissing, {interval: 250}).toEqual([])
    },
  )

  it('returns when list_queues shows the restored messages', async () => {
    await createVhost(broker, 'counted')
    await send('PUT', '/queues/counted/jobs', {durable: true})
    await fillQueueByExchange(broker, 'counted', 'jobs', 3)
    expect(await convert('counted')).toMatchObject({exitCode: 0})
    const listed = await runRmqctlInNewProcess(broker, ['list_queues', '-s', '-p', 'counted'], asRmqctl)
    expect(listed.stdout).toBe('jobs\t3\n')
  })

  it('suggests another user if clients share the current one', async () => {
    await createVhost(broker, 'shared')
    await send('PUT', '/queues/shared/jobs', {durable: true})
    const client = await amqp.connect(`${broker.amqpUrl}/shared`)
    onTestFinished(() => client.close())
    await (await client.createChannel()).consume('jobs', () => {})
    await waitForConsumers(broker, 'shared', ['jobs'])
    // Otherwise 3.10.8 leaves the queue as it is.
    const {stdout, stderr} = await convert('shared', '--ignore-clients')
    expect(stdout).toContain('clients of guest that cannot be blocked and may lose messages')
    expect(stdout).toContain('use another user')
    expect(stdout).not.toContain('temporarily blocks')
    expect(stderr).toContain('the plan needs --disconnect and --allow-data-loss')
  })

  it('keeps what a client that is not blocked publishes to empty queues through an exchange', async () => {
    await createVhost(broker, 'busy')
    const names = Array.from({length: 10}, (_, at) => `empty-${at}`)
    for (const name of names) {
      await send('PUT', `/queues/busy/${name}`, {durable: true})
      await send('POST', `/bindings/busy/e/amq.fanout/q/${name}`, {})
    }
    const confirmed: string[] = []
    let isRunning = true
    const publish = async () => {
      const connection = await amqp.connect(`${broker.amqpUrl}/busy`)
      const channel = await connection.createConfirmChannel()
      for (let id = 0; isRunning; id++) {
        channel.publish('amq.fanout', '', Buffer.from(`${id}`), {persistent: true})
        await channel.waitForConfirms().then(
          () => confirmed.push(`${id}`),
          () => {},
        )
        await sleep(20)
      }
      await connection.close()
    }
    let publisher: Promise<void> | undefined
    // The queues have been found empty by then.
    const {exitCode, output} = await runUntil(
      broker,
      ['convert_queues', '-p', 'busy'],
      /^PUT \/api\/policies\/busy\/rmqctl-/,
      () => {
        publisher = publish()
      },
    )
    isRunning = false
    await publisher
    expect(exitCode, output).toBe(0)
    expect(confirmed).not.toEqual([])
    for (const name of names) {
      const arrived = new Set(await drainQueue(broker, 'busy', name))
      expect([name, confirmed.filter((id) => !arrived.has(id))]).toEqual([name, []])
    }
  })

  it('keeps the old queue if a client begins to publish to it after the plan, and blocks that client next time', async () => {
    await send('PUT', '/users/worker', {password: 's3cret', tags: ''})
    await createVhost(broker, 'late', ['guest', 'worker'])
    await send('PUT', '/queues/late/jobs', {durable: true})
    await send('POST', '/bindings/late/e/amq.topic/q/jobs', {routing_key: 'paid'})
    const publish = async () => {
      const connection = await amqp.connect(`amqp://worker:s3cret@127.0.0.1:${broker.amqpPort}/late`)
      connection.on('error', () => {})
      onTestFinished(() => connection.close().catch(() => {}))
      const channel = await connection.createConfirmChannel()
      channel.sendToQueue('jobs', Buffer.from('0'), {persistent: true})
      await channel.waitForConfirms()
      await waitForDefaultExchangePublisher(broker, 'late')
    }
    const args = ['convert_queues', '-p', 'late', '--ignore-clients']
    const {exitCode, output} = await runUntil(broker, args, /^DELETE \/api\/bindings\/late/, publish)
    expect(output).toContain("user 'worker' may now publish through the default exchange")
    // From 4.0 on, a policy for the new queues has been created by then.
    expect(exitCode).toBe(isVersionAtLeast('4.0') ? 3 : 2)
    expect(await send('GET', '/queues/late?columns=name,type')).toEqual([{name: 'jobs', type: 'classic'}])
    const second = await convert('late', '--ignore-clients', '--disconnect')
    expect(second).toMatchObject({exitCode: 0, stdout: expect.stringContaining('temporarily blocks clients of worker')})
    expect(await drainQueue(broker, 'late', 'jobs')).toEqual(['0'])
  })

  it('with --disconnect blocks a client that begins to publish after the plan, and unblocks it after a crash', async () => {
    await send('PUT', '/users/later', {password: 's3cret', tags: ''})
    onTestFinished(() => send('DELETE', '/users/later'))
    await send('PUT', '/user-limits/later/max-connections', {value: 7})
    await createVhost(broker, 'later', ['guest', 'later'])
    await send('PUT', '/queues/later/jobs', {durable: true})
    await send('POST', '/bindings/later/e/amq.topic/q/jobs', {routing_key: 'paid'})
    const publish = async () => {
      const connection = await amqp.connect(`amqp://later:s3cret@127.0.0.1:${broker.amqpPort}/later`)
      connection.on('error', () => {})
      onTestFinished(() => connection.close().catch(() => {}))
      const channel = await connection.createConfirmChannel()
      channel.sendToQueue('jobs', Buffer.from('0'), {persistent: true})
      await channel.waitForConfirms()
      await waitForDefaultExchangePublisher(broker, 'later')
    }
    // The publish follows the drain, and the new queue is about to be declared when rmqctl is killed.
    const proxy = new InterceptingProxy(broker.url)
    onTestFinished(() => proxy.close())
    let published: Promise<void> | undefined
    const url = await proxy.http(async (request, response) => {
      if (request.method === 'DELETE' && request.url?.startsWith('/api/bindings/later')) {
        published ??= publish()
        await published
      }
      const {status, headers, body} = await proxy.forward(request)
      response.writeHead(status, headers).end(body)
    })
    const args = ['convert_queues', '-p', 'later', '--ignore-clients', '--disconnect']
    const {output} = await runUntil({...broker, url}, args, /^PUT \/api\/queues\/later\/jobs/, (kill) => kill())
    expect(output).toContain("the clients of user 'later' are temporarily blocked too")
    expect(await getConnectionLimit(broker, 'later')).toBe(0)
    expect(await convert('later', '--abort')).toMatchObject({exitCode: 0})
    expect([await getConnectionLimit(broker, 'later'), await drainQueue(broker, 'later', 'jobs')]).toEqual([7, ['0']])
  })

  it('loses nothing if it is killed, and resumes', async ({annotate}) => {
    const vhost = 'killed'
    const names = await build(vhost)
    const before = await bindingsOf(vhost)
    const killer = new RandomKiller()
    const watched = await killer.proxy(broker)
    // Five kinds are converted, with more than 16 changes for each queue, so neither run can finish.
    const changes = 5 * times * 8
    for (let kill = 0; kill < 2; kill++) {
      const {moment, stderr} = await killer.kill(
        spawnRmqctl(watched, ['convert_queues', '-p', vhost], asRmqctl),
        changes,
      )
      expect(moment, stderr).toBeDefined()
      await annotate(`killed ${moment}`)
    }
    const {exitCode, stderr} = await convert(vhost)
    expect(exitCode, stderr).toBe(0)
    if (!isOld) expect((await send('GET', `/vhosts/${e(vhost)}`)).default_queue_type).toBe('quorum')
    expect(await bindingsOf(vhost)).toEqual(before)
    await expectConverted(vhost, names)
  })
})
