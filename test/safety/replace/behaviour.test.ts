// @versions 3.13.7 4.2.5 4.3

import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import amqp, {type ConfirmChannel} from 'amqplib'
import {afterAll, beforeAll, describe, inject, test, vi} from 'vitest'
import {callApi} from '../../helpers/broker/api.ts'

import type {StartedBroker} from '../../helpers/broker/index.ts'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {drainQueue, fillQueueByExchange} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

const isVersion3 = inject('version').startsWith('3.')
/** A policy key that makes quorum queues ignore the whole policy. */
const classicOnly = isVersion3 ? {'ha-mode': 'all'} : {'queue-mode': 'lazy'}
const statistics = {timeout: 60_000, interval: 500}

let broker: StartedBroker
beforeAll(async () => {
  broker = await startNode({plugins: ['rabbitmq_consistent_hash_exchange']})
})
afterAll(() => broker?.stop())

const directory = mkdtempSync(join(tmpdir(), 'behaviour-'))
afterAll(() => rmSync(directory, {recursive: true}))

/** Writes a definitions file in which a queue is a quorum queue, and returns its path. */
function writeQuorumQueue(name: string): string {
  const file = join(directory, `${name}.yaml`)
  writeFileSync(file, `queues: [{name: ${name}, type: quorum}]`)
  return file
}

/** Each test has its own virtual host and user, because a conversion blocks users in all virtual hosts. */
async function createFixture(vhost: string, cleanups: (() => Promise<unknown>)[]) {
  await sendRequest(broker, 'PUT', `/users/${vhost}`, {password: 's3cret', tags: ''})
  await createVhost(broker, vhost, ['guest', vhost])
  const rmqctl = (...args: string[]) => runRmqctl(broker, ['-p', vhost, ...args], asRmqctl)
  return {
    vhost,
    rmqctl,
    convert: (...args: string[]) => rmqctl('convert_queues', ...args),
    declare: (name: string, args = {}) =>
      sendRequest(broker, 'PUT', `/queues/${vhost}/${name}`, {durable: true, arguments: args}),
    setPolicy: (name: string, pattern: string, priority: number, definition: object, kind = 'policies') =>
      sendRequest(broker, 'PUT', `/${kind}/${vhost}/${name}`, {pattern, priority, definition, 'apply-to': 'queues'}),
    typeOf: async (name: string) => (await sendRequest(broker, 'GET', `/queues/${vhost}/${name}`)).type,
    async connect(): Promise<ConfirmChannel> {
      const connection = await amqp.connect(`amqp://${vhost}:s3cret@127.0.0.1:${broker.amqpPort}/${vhost}`, {
        noDelay: true,
      })
      connection.on('error', () => {})
      cleanups.push(() => connection.close().catch(() => {}))
      return (await connection.createConfirmChannel()).on('error', () => {})
    },
  }
}

const it = test.extend<{isolatedVhost: Awaited<ReturnType<typeof createFixture>>}>({
  isolatedVhost: async ({task}, use) => {
    const cleanups: (() => Promise<unknown>)[] = []
    await use(await createFixture(`v${task.id}`, cleanups))
    for (const cleanup of cleanups) await cleanup()
  },
})

/** Publishes one message after the other, and returns the payloads that the broker has confirmed. */
async function publishEach(channel: ConfirmChannel, queue: string, count: number): Promise<string[]> {
  const confirmed: string[] = []
  for (let index = 0; index < count; index++) {
    const error = await new Promise((resolve) => channel.sendToQueue(queue, Buffer.from(`${index}`), {}, resolve))
    if (!error) confirmed.push(`${index}`)
  }
  return confirmed
}

describe.concurrent('a converted queue', {timeout: 180_000}, () => {
  it('stays unlimited if its policy only shadowed a limit', async ({isolatedVhost, expect}) => {
    await isolatedVhost.setPolicy('all', '.*', 0, {...classicOnly, 'max-length': 5})
    await isolatedVhost.setPolicy('big', '^big$', 1, classicOnly)
    for (const name of ['big', 'small']) await isolatedVhost.declare(name)
    expect(await isolatedVhost.convert()).toMatchObject({exitCode: 0})
    for (const name of ['big', 'small']) await fillQueueByExchange(broker, isolatedVhost.vhost, name, 20)
    expect(await drainQueue(broker, isolatedVhost.vhost, 'big')).toHaveLength(20)
    expect(await drainQueue(broker, isolatedVhost.vhost, 'small')).toEqual(['15', '16', '17', '18', '19'])
  })

  it('keeps its messages if its policy only shadowed a limit that other queues have', async ({
    isolatedVhost,
    expect,
  }) => {
    await isolatedVhost.setPolicy('all', '.*', 0, {'max-length': 5})
    await isolatedVhost.setPolicy('big', '^big$', 1, classicOnly)
    await isolatedVhost.declare('big')
    await fillQueueByExchange(broker, isolatedVhost.vhost, 'big', 20)
    expect(await isolatedVhost.convert()).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, isolatedVhost.vhost, 'big')).toHaveLength(20)
  })

  it.for([
    ['a policy with reject-publish-dlx', {}, 'reject-publish-dlx'],
    ['an argument that overrides its policy', {'x-overflow': 'reject-publish'}, 'drop-head'],
  ] as const)('still rejects publishes because of %s', async ([, args, overflow], {isolatedVhost, expect}) => {
    await isolatedVhost.setPolicy('limit', '.*', 0, {'max-length': 3, overflow})
    await isolatedVhost.declare('jobs', args)
    expect(await isolatedVhost.convert()).toMatchObject({exitCode: 0})
    const confirmed = await publishEach(await isolatedVhost.connect(), 'jobs', 10)
    expect(confirmed.length).toBeLessThan(10)
    expect(await drainQueue(broker, isolatedVhost.vhost, 'jobs')).toEqual(confirmed)
  })

  it('keeps a message that is requeued more than 20 times', async ({isolatedVhost, expect}) => {
    await isolatedVhost.declare('jobs')
    await fillQueueByExchange(broker, isolatedVhost.vhost, 'jobs', 1)
    expect(await isolatedVhost.convert()).toMatchObject({exitCode: 0})
    const channel = await isolatedVhost.connect()
    let deliveryCount = 0
    await channel.consume('jobs', (message) => message && ++deliveryCount < 30 && channel.nack(message))
    await vi.waitFor(() => expect(deliveryCount).toBe(30), statistics)
  })

  it('rejects the declaration that the plan names, and no other', async ({isolatedVhost, expect}) => {
    await isolatedVhost.declare('jobs', {'x-queue-type': 'classic'})
    const {exitCode, stdout} = await isolatedVhost.convert()
    expect({exitCode, stdout}).toEqual({
      exitCode: 0,
      stdout: expect.stringMatching(/declarations with x-queue-type: classic fail with 406\n/),
    })
    await (await isolatedVhost.connect()).assertQueue('jobs')
    const declaration = (await isolatedVhost.connect()).assertQueue('jobs', {arguments: {'x-queue-type': 'classic'}})
    await expect(declaration).rejects.toMatchObject({code: 406})
  })
})

describe.concurrent('the plan of a conversion', {timeout: 180_000}, () => {
  it('reports that a hash exchange remaps keys, and that TTLs are reset', async ({isolatedVhost, expect}) => {
    await sendRequest(broker, 'PUT', `/exchanges/${isolatedVhost.vhost}/shards`, {
      type: 'x-consistent-hash',
      durable: true,
    })
    for (const name of ['a', 'b', 'c']) {
      await isolatedVhost.declare(name)
      await sendRequest(broker, 'POST', `/bindings/${isolatedVhost.vhost}/e/shards/q/${name}`, {routing_key: '1'})
    }
    await isolatedVhost.declare('delay', {'x-message-ttl': 600_000, 'x-dead-letter-exchange': 'shards'})
    await fillQueueByExchange(broker, isolatedVhost.vhost, 'delay', 1)
    const {stdout} = await isolatedVhost.convert('--dry-run', 'a', 'delay')
    expect(stdout).toMatch(/exchange "shards" will map routing keys to different queues.*\n +queue a\n/)
    expect(stdout).toMatch(/the TTL of moved messages is reset.*\n +queue delay\n/)
  })

  it('blocks a worker that polls, so that it never misses its queue', async ({isolatedVhost, expect}) => {
    await isolatedVhost.declare('jobs')
    const channel = await isolatedVhost.connect()
    await channel.get('jobs')
    const errors: unknown[] = []
    channel.on('error', (error) => errors.push(error))
    const timer = setInterval(
      () =>
        Promise.resolve()
          .then(() => channel.get('jobs'))
          .catch(() => {}),
      20,
    )
    try {
      await vi.waitFor(async () => {
        expect((await isolatedVhost.convert('--dry-run', '--ignore-clients')).stdout).toContain(
          `temporarily blocks clients of ${isolatedVhost.vhost}`,
        )
      }, statistics)
      expect(await isolatedVhost.convert('--ignore-clients')).toMatchObject({exitCode: 2})
      expect(await isolatedVhost.convert('--ignore-clients', '--disconnect')).toMatchObject({exitCode: 0})
    } finally {
      clearInterval(timer)
    }
    expect(errors).toEqual([])
  })

  it('leaves a queue with an exclusive consumer classic, and so does apply', async ({isolatedVhost, expect}) => {
    await isolatedVhost.declare('jobs')
    await (await isolatedVhost.connect()).consume('jobs', () => {}, {exclusive: true})
    await vi.waitFor(async () => {
      expect((await isolatedVhost.convert('--dry-run')).stderr).toMatch(/"jobs" stays classic: .* consumes exclusively/)
    }, statistics)
    const file = writeQuorumQueue('jobs')
    expect(await isolatedVhost.rmqctl('apply', file, '--replace', '--disconnect', '--allow-data-loss')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('the plan needs --ignore-clients'),
    })
    expect(await isolatedVhost.typeOf('jobs')).toBe('classic')
  })

  it.for([
    [
      'rejected messages would no longer be dead-lettered',
      {'x-max-length': 3, 'x-overflow': 'reject-publish-dlx', 'x-dead-letter-exchange': 'amq.fanout'},
    ],
    ['declarations would no longer keep it alive', {'x-expires': 600_000}],
  ] as const)('is refused if %s', async ([, args], {isolatedVhost, expect}) => {
    await isolatedVhost.declare('jobs', args)
    expect(await isolatedVhost.convert()).toMatchObject({
      exitCode: 2,
      stdout: expect.stringMatching(/Risk of message loss:\n.*\n +queue jobs/),
    })
    expect(await isolatedVhost.typeOf('jobs')).toBe('classic')
  })

  it('is refused by apply too if an empty queue would get a limit that the file does not show', async ({
    isolatedVhost,
    expect,
  }) => {
    await isolatedVhost.setPolicy('all', '.*', 0, {'max-length': 5})
    await isolatedVhost.setPolicy('big', '^big$', 1, classicOnly)
    await isolatedVhost.declare('big')
    expect(await isolatedVhost.rmqctl('apply', writeQuorumQueue('big'), '--replace')).toMatchObject({
      exitCode: 2,
      stdout: expect.stringContaining('drops its oldest messages (max-length: none → 5)'),
    })
  })
})

describe.concurrent('the default queue type', {timeout: 180_000}, () => {
  function writeQuorumDefault(vhost: string): string {
    const file = join(directory, `${vhost}.yaml`)
    writeFileSync(file, `vhosts: [{name: ${vhost}, default_queue_type: quorum}]`)
    return file
  }

  /** Connects a client that declares two queues without a type, and consumes from neither. */
  async function startPublisher({vhost, connect}: Awaited<ReturnType<typeof createFixture>>) {
    const channel = await connect()
    for (const name of ['tasks', 'reports']) await channel.assertQueue(name)
    await vi.waitUntil(
      async () => (await sendRequest(broker, 'GET', `/vhosts/${vhost}/connections`)).length,
      statistics,
    )
  }

  it.for<[string, (vhost: string) => string[]]>([
    ['convert_queues converts one queue', () => ['convert_queues', 'reports']],
    ['apply converts one queue', () => ['apply', '--replace', writeQuorumQueue('reports')]],
    ['apply changes only the default', (vhost) => ['apply', writeQuorumDefault(vhost)]],
  ])('breaks a publisher if %s, which needs --ignore-clients', async ([, toArgs], {isolatedVhost, expect}) => {
    const {vhost, rmqctl, connect} = isolatedVhost
    await startPublisher(isolatedVhost)
    const args = toArgs(vhost)
    expect(await rmqctl(...args)).toMatchObject({exitCode: 2, stderr: expect.stringContaining('--ignore-clients')})
    await (await connect()).assertQueue('reports')
    expect(await rmqctl(...args, '--ignore-clients')).toMatchObject({exitCode: 0})
    await expect((await connect()).assertQueue('reports')).rejects.toMatchObject({code: 406})
  })

  it('changes with all queues, without an option and without breaking a publisher', async ({isolatedVhost, expect}) => {
    await startPublisher(isolatedVhost)
    const channel = await isolatedVhost.connect()
    await channel.assertExchange('delays', 'direct')
    await channel.bindQueue('tasks', 'delays', 'permanent')
    expect(await isolatedVhost.convert()).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('new durable queues without x-queue-type become quorum queues'),
    })
    await channel.assertQueue('reports')
    expect(await isolatedVhost.typeOf('reports')).toBe('quorum')
  })

  it('makes future delay queues lose messages, which needs --ignore-clients', async ({isolatedVhost, expect}) => {
    await isolatedVhost.declare('messages')
    await sendRequest(broker, 'PUT', `/exchanges/${isolatedVhost.vhost}/delays`, {type: 'direct', durable: true})
    expect(await isolatedVhost.convert()).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('--ignore-clients'),
    })
    expect(await isolatedVhost.convert('--ignore-clients')).toMatchObject({exitCode: 0})

    const channel = await isolatedVhost.connect()
    const declare = async (name: string, args = {}) =>
      (await channel.assertQueue(name, {expires: 10_000, arguments: args})).messageCount
    const renew = async () => [await declare('typed', {'x-queue-type': 'classic'}), await declare('untyped')]
    await renew()
    for (const name of ['typed', 'untyped']) expect(await publishEach(channel, name, 1)).toHaveLength(1)
    await vi.waitFor(async () => expect(await renew()).toEqual([1, 0]), statistics)
  })
})

describe('with relaxed checks on redeclaration', {timeout: 180_000}, () => {
  it('the plan reports whether a declaration without a type fails', async ({expect, onTestFinished}) => {
    const relaxed = await startNode({
      config: ['quorum_queue.property_equivalence.relaxed_checks_on_redeclaration = true'],
    })
    onTestFinished(() => relaxed.stop())
    for (const name of ['jobs', 'other']) await sendRequest(relaxed, 'PUT', `/queues/%2F/${name}`, {durable: true})
    const {exitCode, stdout} = await runRmqctl(relaxed, ['convert_queues', 'jobs'], asRmqctl)
    expect(exitCode).toBe(0)
    const {status} = await callApi(relaxed, 'PUT', '/queues/%2F/jobs', {durable: true})
    const isAnnounced = stdout.includes('declarations without x-queue-type: quorum fail')
    expect({isAnnounced, isRejected: status === 400}).toEqual({isAnnounced: isVersion3, isRejected: isVersion3})
  })
})
