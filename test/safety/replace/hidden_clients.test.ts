import {once} from 'node:events'
import amqp from 'amqplib'
import rhea from 'rhea'
import {describe, test, vi} from 'vitest'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {runUntil} from '../../helpers/live/interruptions.ts'
import {clusterPollOptions} from '../../helpers/live/nodes.ts'
import {drainQueue, fillQueueByExchange} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'
import {Workload} from '../../helpers/live/workload.ts'

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)

/** The application's user has the name of the virtual host, because a conversion blocks a user in all of them. */
async function createFixture(vhost: string, cleanups: (() => unknown)[]) {
  const user = {username: vhost, password: 's3cret'}
  await send('PUT', `/users/${vhost}`, {password: user.password, tags: ''})
  await createVhost(broker, vhost, ['guest', vhost])
  const declare = (name: string, args = {}) => send('PUT', `/queues/${vhost}/${name}`, {durable: true, arguments: args})
  const waitFor = (path: string, isReady: RegExp) =>
    vi.waitUntil(async () => isReady.test(JSON.stringify(await send('GET', path))), clusterPollOptions)
  const connect = async (target = vhost) => {
    const connection = await amqp.connect({hostname: '127.0.0.1', port: broker.amqpPort, vhost: target, ...user})
    connection.on('error', () => {})
    cleanups.push(() => connection.close().catch(() => {}))
    return (await connection.createConfirmChannel()).on('error', () => {})
  }
  const rmqctl = (...args: string[]) => runRmqctl(broker, ['-p', vhost, ...args], asRmqctl)
  await declare('jobs')
  return {
    vhost,
    user,
    declare,
    waitFor,
    connect,
    rmqctl,
    // On 3.10.8, which cannot change the default queue type, any client may break.
    convert: (...args: string[]) => rmqctl('convert_queues', '--ignore-clients', ...args),
    typeOf: async (name: string): Promise<string> => (await send('GET', `/queues/${vhost}/${name}`)).type,
    async startWorker() {
      const channel = await connect()
      await channel.prefetch(1)
      await channel.consume('jobs', () => {})
      await waitFor(`/consumers/${vhost}`, new RegExp(`"user":"${vhost}"`))
      await waitFor(`/vhosts/${vhost}/connections`, /protocol/)
    },
    /** Starts a publisher that connects for each message, and waits until its exchange has counted one. */
    async startPublisher(options: {user?: typeof user; route?: {exchange: string; routingKey: string}}) {
      const workload = new Workload({nodes: [broker], vhost, queue: 'jobs', connectsPerMessage: true, ...options})
      cleanups.push(() => workload.stop())
      await workload.startPublisher()
      await waitFor(`/exchanges/${vhost}/${options.route?.exchange ?? 'amq.default'}`, /"publish_in":[1-9]/)
      return async function listMissing() {
        await workload.stop()
        const found = new Set(await drainQueue(broker, vhost, 'jobs'))
        return [...workload.confirmed].filter((id) => !found.has(id))
      }
    },
  }
}

const it = test.extend<{app: Awaited<ReturnType<typeof createFixture>>}>({
  app: async ({task}, use) => {
    const vhost = `hidden${task.id}`
    const cleanups: (() => unknown)[] = []
    await use(await createFixture(vhost, cleanups))
    for (const cleanup of cleanups) await cleanup()
    for (const kind of ['vhosts', 'users']) await send('DELETE', `/${kind}/${vhost}`)
  },
})

describe.concurrent('a publisher that connects for each message', {timeout: 240_000}, () => {
  it('is blocked if it uses the default exchange', async ({app, expect}) => {
    const listMissing = await app.startPublisher({user: app.user})
    expect(await app.convert()).toMatchObject({
      exitCode: 2,
      stdout: expect.stringContaining(`blocks clients of ${app.vhost} from connecting to any vhost`),
      stderr: expect.stringContaining('the plan needs --disconnect.'),
    })
    expect(await app.convert('--disconnect')).toMatchObject({exitCode: 0})
    expect([await app.typeOf('jobs'), await listMissing()]).toEqual(['quorum', []])
  })

  it('needs no option if it uses a named exchange', async ({app, expect}) => {
    await send('POST', `/bindings/${app.vhost}/e/amq.direct/q/jobs`, {routing_key: 'jobs'})
    const listMissing = await app.startPublisher({user: app.user, route: {exchange: 'amq.direct', routingKey: 'jobs'}})
    expect(await app.convert()).toMatchObject({exitCode: 0})
    expect([await app.typeOf('jobs'), await listMissing()]).toEqual(['quorum', []])
  })

  it("is a risk in the plan if it has rmqctl's user, and no other user may write", async ({app, expect}) => {
    await send('PUT', `/permissions/${app.vhost}/${app.vhost}`, {configure: '', write: '^events$', read: '.*'})
    const listMissing = await app.startPublisher({})
    expect(await app.convert()).toMatchObject({exitCode: 2, stdout: expect.stringContaining('cannot be blocked')})
    expect([await app.typeOf('jobs'), await listMissing()]).toEqual(['classic', []])
  })

  it('keeps the old queue if it goes on after the other users are blocked', async ({app, expect}) => {
    const listMissing = await app.startPublisher({})
    const {exitCode, stdout} = await app.convert('--disconnect')
    expect(stdout).toContain('cannot be blocked')
    expect([2, 3]).toContain(exitCode)
    expect([await app.typeOf('jobs'), await listMissing()]).toEqual(['classic', []])
  })
})

describe.concurrent('a conversion', {timeout: 240_000}, () => {
  it('blocks an AMQP 1.0 publisher of a queue', {skip: !isVersionAtLeast('4.0')}, async ({
    app,
    expect,
    onTestFinished,
  }) => {
    const endpoint = {host: '127.0.0.1', port: broker.amqpPort, hostname: `vhost:${app.vhost}`, reconnect: false}
    const connection = rhea
      .create_container()
      .on('error', () => {})
      .connect({...endpoint, ...app.user})
    onTestFinished(() => connection.close())
    await once(connection.open_sender('/queues/jobs'), 'sendable')
    await app.waitFor(`/vhosts/${app.vhost}/connections`, /AMQP 1-0/)
    const {stdout} = await app.convert('--dry-run')
    expect(stdout).toContain(`blocks clients of ${app.vhost}`)
  })

  it('refuses a dead-letter queue only while its source has a backlog', async ({app, expect}) => {
    await send('DELETE', `/queues/${app.vhost}/jobs`)
    await app.declare('jobs', {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'failed'})
    await app.declare('failed')
    await app.startWorker()
    expect((await app.convert('failed', '--dry-run')).stdout).not.toContain('Risk of message loss')
    await fillQueueByExchange(broker, app.vhost, 'jobs', 20, {expiration: 600_000})
    expect(await app.convert('failed', '--disconnect')).toMatchObject({
      exitCode: 2,
      stdout: expect.stringContaining('may lose the messages dead-lettered during the replacement'),
    })
  })

  it("leaves a blocked user's exclusive queue in another virtual host", async ({app, expect, onTestFinished}) => {
    const other = `${app.vhost}-other`
    await createVhost(broker, other, ['guest', app.vhost])
    onTestFinished(() => send('DELETE', `/vhosts/${other}`))
    const channel = await app.connect(other)
    await channel.assertQueue('replies', {exclusive: true})
    channel.sendToQueue('replies', Buffer.from('0'))
    await app.startWorker()
    expect(await app.convert('--disconnect')).toMatchObject({exitCode: 0})
    expect(await channel.get('replies')).toMatchObject({content: Buffer.from('0')})
  })

  it('refuses to end an exclusive queue that has messages and no consumer', async ({app, expect}) => {
    const channel = await app.connect()
    await channel.assertQueue('replies', {exclusive: true})
    await channel.bindQueue('replies', 'amq.fanout', '')
    await app.startWorker()
    expect((await app.convert('--dry-run')).stdout).not.toContain('Risk of message loss')
    channel.publish('amq.fanout', '', Buffer.from('0'))
    await channel.waitForConfirms()
    expect(await app.convert('--disconnect')).toMatchObject({exitCode: 2, stdout: expect.stringContaining('"replies"')})
    expect(await channel.get('replies')).toMatchObject({content: Buffer.from('0')})
  })

  it('sees the global QoS of a worker that has just connected', {skip: isVersionAtLeast('4.0')}, async ({
    app,
    expect,
  }) => {
    await app.startWorker()
    const channel = await app.connect()
    await channel.prefetch(1, true)
    await channel.consume('jobs', () => {})
    expect((await app.convert('--dry-run')).stdout).toContain('may use global QoS')
  })

  it('refuses Celery tasks whose worker could not publish their retries', async ({app, expect}) => {
    await send('PUT', `/exchanges/${app.vhost}/celery`, {type: 'direct', durable: true})
    await send('POST', `/bindings/${app.vhost}/e/celery/q/jobs`, {routing_key: 'celery'})
    await fillQueueByExchange(broker, app.vhost, 'jobs', 1)
    expect((await app.convert('--dry-run')).stdout).not.toContain('Risk of message loss')
    await send('PUT', `/permissions/${app.vhost}/${app.vhost}`, {configure: '.*', write: '^celery$', read: '.*'})
    expect(await app.convert()).toMatchObject({exitCode: 2, stdout: expect.stringContaining('Celery tasks')})
  })

  it('exits with 3 if it resumes, and a queue has vanished with its messages', async ({app, expect}) => {
    await fillQueueByExchange(broker, app.vhost, 'jobs', 1)
    const trigger = /^PUT \/api\/queues\/[^/]+\/rmqctl-queue-/
    await runUntil(broker, ['convert_queues', '-p', app.vhost], trigger, (kill) => kill())
    await send('DELETE', `/queues/${app.vhost}/jobs`)
    const {exitCode, stdout, stderr} = await app.convert()
    expect([exitCode, stdout + stderr]).toEqual([3, expect.stringContaining('without its messages')])
  })

  it('keeps each pattern within the limit of the broker', {skip: !isVersionAtLeast('4.3')}, async ({app, expect}) => {
    const names = Array.from({length: 6}, (_, index) => `${'billing.'.repeat(25)}${index}`)
    for (const name of names) await app.declare(name)
    expect(await app.convert('--match', '^billing')).toMatchObject({exitCode: 0})
    for (const name of names) await fillQueueByExchange(broker, app.vhost, name, 1)
    await send('PUT', `/policies/${app.vhost}/limit`, {pattern: '.*', priority: 9, definition: {'delivery-limit': 5}})
    const queues = names.map((name) => ({name, type: 'quorum', arguments: {'x-max-length': 9}}))
    const file = writeDefinitionsFile(JSON.stringify({queues}))
    expect(await app.rmqctl('apply', file, '--replace')).toMatchObject({exitCode: 0})
    for (const name of names) expect(await drainQueue(broker, app.vhost, name)).toEqual(['0'])
  })
})
