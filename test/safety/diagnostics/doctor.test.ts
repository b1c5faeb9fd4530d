// @versions 3.13.7 4.2.5

import {spawn} from 'node:child_process'
import {fileURLToPath} from 'node:url'
import amqp from 'amqplib'
import {afterAll, describe, it, type TestContext, vi} from 'vitest'

import {failureScenarios, setUpFailureScenarios} from '../../../scripts/demo/failure_scenarios.ts'
import {ClusterView} from '../../../src/operations/diagnostics/cluster_view.ts'
import {runRules} from '../../../src/operations/diagnostics/finding.ts'
import {healthRules} from '../../../src/operations/diagnostics/health/index.ts'
import {formatCommand} from '../../../src/operations/diagnostics/text.ts'
import {callApi} from '../../helpers/broker/api.ts'
import {findFreePorts} from '../../helpers/broker/ports.ts'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {applySuggestion, runDoctor, runSuggestion, waitForFinding} from '../../helpers/live/doctor.ts'
import {runUntil} from '../../helpers/live/interruptions.ts'
import {assertInstalled, python} from '../../helpers/live/python_worker.ts'
import {drainQueue, fillQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {subscribeMqtt} from '../../helpers/live/subscribers.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {emptySnapshot, unstagedFindings} from '../../helpers/unstaged_findings.ts'
import * as frameworks from './framework_topologies.ts'

// The tests mostly wait for statistics.
vi.setConfig({maxConcurrency: 30})

// This blocks the process, so it must not run next to the requests of a test.
for (const library of ['celery', 'pika']) assertInstalled(library)

const [{amqp: mqttPort = 0} = {}] = await findFreePorts(1)
const broker = await startNode({plugins: ['rabbitmq_mqtt'], config: [`mqtt.listeners.tcp.1 = 127.0.0.1:${mqttPort}`]})
afterAll(broker.stop)

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const declare = (vhost: string, name: string, args: object = {}) =>
  send('PUT', `/queues/${vhost}/${name}`, {durable: true, arguments: args})
const deadLetterTo = (name: string) => ({'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': name})
const ids = (count: number) => Array.from({length: count}, (_, id) => `${id}`)
const pollOptions = {timeout: 180_000, interval: 2000}
const healthy = {exitCode: 0, findings: []}

type Counted = {messages?: number; message_stats?: Record<string, number>}

const waitForCounter = (path: string, name: string, minimum: number, timeout?: number) =>
  waitForStatistics<Counted>(path, (object) => Number(object.message_stats?.[name]) >= minimum, timeout)

const waitForStatistics = <T>(path: string, isReady: (body: T) => boolean, timeout = pollOptions.timeout) =>
  vi.waitUntil(async () => isReady((await callApi(broker, 'GET', path)).body), {...pollOptions, timeout})

/**
 * Runs `deliver`, which uses a short-lived channel, and waits until the statistics of the queue count a delivery. Every
 * two minutes, the broker discards the counters of the channels that have closed since its last collection (seen on
 * 4.2.5), so a delivery that is not counted is repeated once.
 */
async function deliverCounted(queuePath: string, deliver: () => Promise<unknown>) {
  await deliver()
  if (await waitForCounter(queuePath, 'deliver_get', 1, 30_000).catch(() => false)) return
  await deliver()
  await waitForCounter(queuePath, 'deliver_get', 1)
}

async function connect({onTestFinished}: TestContext, vhost: string, url = broker.amqpUrl) {
  const connection = await amqp.connect(`${url}/${vhost}`)
  // The tests have the broker close connections.
  connection.on('error', () => {})
  onTestFinished(() => connection.close().catch(() => {}))
  return connection
}

function startPython({onTestFinished}: TestContext, pattern: string, vhost: string) {
  const script = fileURLToPath(new URL('../../data/clients/patterns.py', import.meta.url))
  const child = spawn(python, [script, pattern, `${broker.amqpUrl}/${vhost}`], {stdio: 'ignore'})
  onTestFinished(() => void child.kill('SIGKILL'))
  return child
}

/** Runs an application that sends two tasks a second. */
async function startApplication(context: TestContext, vhost: string, topology: frameworks.Topology) {
  await createVhost(broker, vhost)
  const channel = await (await connect(context, vhost)).createChannel()
  const sendTask = await topology(channel)
  await channel.consume('work', (message) => message && channel.ack(message))
  let sending = Promise.resolve<unknown>(undefined)
  const timer = setInterval(() => {
    sending = sending.then(sendTask)
  }, 500)
  context.onTestFinished(async () => {
    clearInterval(timer)
    await sending
  })
}

describe.concurrent('doctor', () => {
  it.for<[string, frameworks.Topology, string[]]>([
    ['Celery', frameworks.celery, []],
    ['NServiceBus', frameworks.nServiceBus, []],
    ['Symfony', frameworks.symfony('classic', 5000), []],
    ['rascal', frameworks.rascal, ['unroutable-dead-letters']],
    ['MassTransit', frameworks.massTransit, ['no-consumer']],
    ['Spring', frameworks.springCloudStream, ['no-consumer']],
  ])('finds no error in the topology of %s', async ([vhost, topology, warnings], context) => {
    await startApplication(context, vhost, topology)
    // Some rules need the samples of more than a minute.
    await waitForCounter(`/queues/${vhost}/work`, 'ack', 160)
    const findings = warnings.map((rule) => ({rule, severity: 'warning'}))
    context.expect(await runDoctor(broker, vhost)).toMatchObject({exitCode: 0, findings})
  })

  it('finds nothing beside Celery, MQTT, a federation link and a shovel', async (context) => {
    for (const vhost of ['healthy', 'origin']) await createVhost(broker, vhost)
    startPython(context, 'celery', 'healthy')
    const device = {port: mqttPort, username: 'healthy:guest', password: 'guest'}
    const {client, close} = await subscribeMqtt(device, 'news', 1, {clientId: 'meter'})
    context.onTestFinished(() => void close())
    for (const vhost of ['healthy', 'origin']) await send('PUT', `/exchanges/${vhost}/prices`, {type: 'fanout'})
    await send('PUT', '/parameters/federation-upstream/healthy/origin', {value: {uri: 'amqp:///origin'}})
    await send('PUT', '/parameters/federation-upstream-set/healthy/origins', {value: [{upstream: 'origin'}]})
    const definition = {'federation-upstream-set': 'origins', 'alternate-exchange': 'amq.fanout'}
    await send('PUT', '/policies/healthy/federate', {pattern: '^prices$', definition})
    const ends = {'src-uri': 'amqp:///origin', 'src-queue': 'out', 'dest-uri': 'amqp:///healthy', 'dest-queue': 'in'}
    await send('PUT', '/parameters/shovel/healthy/import', {value: ends})
    const timer = setInterval(() => client.publish('news', 'x', {qos: 1}), 500)
    context.onTestFinished(() => clearInterval(timer))
    await waitForCounter('/vhosts/healthy', 'drop_unroutable', 25)
    context.expect(await send('GET', '/federation-links/healthy')).toMatchObject([{status: 'running'}])
    context.expect(await runDoctor(broker, 'healthy')).toMatchObject({...healthy, hidden: []})
  })

  it('finds a quorum delay queue, which then expires with a message although it was declared again', async (context) => {
    const {expect} = context
    await createVhost(broker, 'expiry')
    const channel = await (await connect(context, 'expiry')).createChannel()
    const sendTask = await frameworks.symfony('quorum', 60_000)(channel)
    const countDelivered = async () => (await channel.checkQueue('work')).messageCount
    await sendTask()
    // A quorum queue reports its length on another timer than its counters.
    await waitForStatistics<{messages?: number}>('/queues/expiry/delay', ({messages}) => messages === 1)
    await waitForCounter('/queues/expiry/delay', 'publish', 1)
    expect(await waitForFinding(broker, 'expiring-queue', 'expiry')).toMatchObject({severity: 'error'})
    await vi.waitUntil(countDelivered, {...pollOptions, interval: 200})
    await sendTask()
    await vi.waitUntil(async () => (await callApi(broker, 'GET', '/queues/expiry/delay')).status === 404, pollOptions)
    expect(await countDelivered()).toBe(1)
  })

  it('reports the retries of rascal as lost if they lack the CC header', async (context) => {
    await startApplication(context, 'no-cc', async (channel) => {
      await frameworks.rascal(channel)
      return () => channel.publish('delay', 'delay.3s', Buffer.alloc(0))
    })
    await waitForCounter('/queues/no-cc/delay', 'publish', 40)
    const findings = [{rule: 'unroutable-dead-letters', severity: 'error'}]
    context.expect(await runDoctor(broker, 'no-cc')).toMatchObject({exitCode: 69, findings})
  })

  it('finds each failure scenario and nothing else, and its commands work', async ({expect, onTestFinished}) => {
    const vhost = 'troubled ä/b "c"'
    onTestFinished(await setUpFailureScenarios(broker, vhost))
    const expected = failureScenarios.map(({rule, severity, object = vhost, client}) => [
      rule,
      severity,
      object,
      client,
    ])
    const findings = await vi.waitFor(async () => {
      const {exitCode, findings} = await runDoctor(broker, vhost)
      const actual = findings.map(({rule, severity, objects, clients}) => [
        rule,
        severity,
        objects[0]?.name,
        clients[0]?.name,
      ])
      expect({exitCode, findings: actual.sort()}).toEqual({exitCode: 69, findings: expected.sort()})
      return findings
    }, pollOptions)

    const describeQueue = async (name: string) =>
      (await runRmqctl(broker, ['describe_queue', '-p', vhost, name], asRmqctl)).stdout
    expect(await describeQueue('shipments')).toMatch(
      /^ {2}dead letters +unroutable via exchange undeliverable, unless a CC/m,
    )
    expect(await describeQueue('reminders')).toMatch(/0 unacknowledged, 20 unconfirmed dead letters$/m)
    expect(await describeQueue('imports')).toContain('keeps requeueing')
    expect(await describeQueue('logs')).toContain('has reached its limit')

    // The only command that changes something has a separate test.
    for (const finding of findings.filter(({rule}) => rule !== 'stuck-consumer'))
      expect((await runSuggestion(broker, finding)).stdout, finding.command).toMatch(/\n.*\n/)
  })

  it('requeues the messages of a stuck consumer with its command, and loses none', async (context) => {
    await createVhost(broker, 'stuck')
    await declare('stuck', 'jobs', {'x-queue-type': 'quorum'})
    await fillQueue(broker, 'stuck', 'jobs', 100)
    const channel = await (await connect(context, 'stuck')).createChannel()
    await channel.prefetch(10)
    await channel.consume('jobs', () => {})
    await applySuggestion(broker, 'stuck-consumer', 'stuck')
    context.expect((await drainQueue(broker, 'stuck', 'jobs')).sort()).toEqual(ids(100).sort())
  })

  it.for([
    {type: 'classic', prefetch: 10, rules: ['stuck-consumer', 'growing-queue']},
    {type: 'quorum', prefetch: 10, rules: ['stuck-consumer', 'growing-queue']},
    {type: 'classic', prefetch: 1, rules: ['growing-queue']},
    {type: 'classic', prefetch: 0, rules: ['stuck-consumer', 'growing-queue']},
  ])(
    'reports in every run only the stuck consumer of a shared channel: $type, prefetch $prefetch',
    async ({type, prefetch, rules}, context) => {
      const vhost = `shared-${type}-${prefetch}`
      await createVhost(broker, vhost)
      const names = ['stuck', 'healthy', 'rejecting']
      for (const name of [...names, 'idle']) await declare(vhost, name, {'x-queue-type': type})
      await fillQueue(broker, vhost, 'stuck', 1200)
      const channel = await (await connect(context, vhost)).createChannel()
      await channel.prefetch(prefetch)
      for (const name of ['stuck', 'idle']) await channel.consume(name, () => {})
      await channel.consume('healthy', (message) => message && channel.ack(message))
      await channel.consume('rejecting', (message) => message && channel.reject(message, false))
      const timer = setInterval(() => names.map((name) => channel.sendToQueue(name, Buffer.alloc(0))), 200)
      context.onTestFinished(() => clearInterval(timer))
      // The queue has grown for 75 seconds at first. The runs cover each phase of the samples of its length.
      for (let count = 375; count <= 500; count += 25) {
        await waitForCounter(`/queues/${vhost}/healthy`, 'ack', count)
        context.expect(await runDoctor(broker, vhost)).toMatchObject({
          exitCode: 69,
          findings: rules.map((rule) => ({rule, severity: 'error', objects: [{name: 'stuck'}]})),
        })
      }
      const describeQueue = async (name: string) =>
        JSON.parse((await runRmqctl(broker, ['describe_queue', '-p', vhost, name, '-o', 'json'], asRmqctl)).stdout)
      context.expect(await describeQueue('stuck')).toMatchObject({findings: rules.map((rule) => ({rule}))})
      context.expect(await describeQueue('healthy')).toMatchObject({findings: []})
    },
  )

  it('does not let the name of a connection forge a line of advice', async ({expect, onTestFinished}) => {
    await createVhost(broker, 'forged')
    await declare('forged', 'jobs')
    await fillQueue(broker, 'forged', 'jobs', 20)
    const clientProperties = {connection_name: 'worker\n  rmqctl reset\n'}
    const connection = await amqp.connect(`${broker.amqpUrl}/forged`, {clientProperties})
    onTestFinished(() => connection.close())
    const channel = await connection.createChannel()
    await channel.prefetch(10)
    await channel.consume('jobs', () => {})
    await waitForFinding(broker, 'stuck-consumer', 'forged')
    const {stdout} = await runRmqctl(broker, ['doctor', '-p', 'forged'], asRmqctl)
    expect(stdout).toContain('worker\\u{a}  rmqctl reset\\u{a} (amqplib')
  })

  it('rolls an interrupted conversion back with its command, and loses no message', async ({expect}) => {
    await createVhost(broker, 'interrupted')
    await declare('interrupted', 'jobs')
    await fillQueue(broker, 'interrupted', 'jobs', 100)
    const deletion = /^DELETE \/api\/queues\/interrupted\/jobs/
    await runUntil(broker, ['convert_queues', '-p', 'interrupted'], deletion, (kill) => kill())
    await applySuggestion(broker, 'interrupted-replacement', 'interrupted')
    expect(await drainQueue(broker, 'interrupted', 'jobs')).toEqual(ids(100))
  })

  it('suggests commands that work for the states that are not staged', async ({expect}) => {
    for (const [rule, facts] of Object.entries(unstagedFindings)) {
      const findings = runRules(healthRules, new ClusterView({...emptySnapshot, ...facts}))
      expect(findings).toMatchObject([{rule}])
      for (const {command = []} of findings) await runSuggestion(broker, {command: formatCommand(command)})
    }
  })

  it('reports a direct exchange that routes nothing as an error, next to the heartbeats of Celery', async (context) => {
    await createVhost(broker, 'typo')
    startPython(context, 'celery', 'typo')
    const channel = await (await connect(context, 'typo')).createChannel()
    const timer = setInterval(() => channel.sendToQueue('ordrs', Buffer.alloc(0)), 200)
    try {
      await waitForCounter('/exchanges/typo/celeryev', 'publish_in', 8)
      await waitForCounter('/exchanges/typo/amq.default', 'publish_in', 100)
      // The exchange is named only once no message of the last 20 seconds was routed, and rates cover all of them.
      const findExchange = async () => {
        const found = await waitForFinding(broker, 'unroutable', 'typo')
        context.expect(found.objects).toMatchObject([{name: ''}])
        return found
      }
      const finding = await vi.waitFor(findExchange, {timeout: 60_000, interval: 1000})
      context.expect(finding).toMatchObject({
        severity: 'error',
        clients: [{product: context.expect.stringMatching(/^amqplib/)}],
      })
      await runSuggestion(broker, finding)
    } finally {
      clearInterval(timer)
    }
  })

  it('accepts a queue that pika drains with basic.get, and warns when that stops', async (context) => {
    const {expect} = context
    await createVhost(broker, 'polled')
    await declare('polled', 'jobs')
    await declare('polled', 'delay', {'x-message-ttl': 600_000, ...deadLetterTo('jobs')})
    await fillQueue(broker, 'polled', 'jobs', 2000)
    await fillQueue(broker, 'polled', 'delay', 10)
    const worker = startPython(context, 'poll', 'polled')
    await waitForCounter('/queues/polled/jobs', 'ack', 60)
    expect(await runDoctor(broker, 'polled')).toMatchObject(healthy)
    worker.kill()
    const finding = await waitForFinding(broker, 'no-consumer', 'polled')
    expect(finding).toMatchObject({severity: 'warning', message: expect.stringContaining('basic.get')})
  })

  it('does not mistake someone who peeks at messages for a worker', async ({expect}) => {
    await createVhost(broker, 'peeked')
    await declare('peeked', 'jobs')
    await fillQueue(broker, 'peeked', 'jobs', 10)
    await deliverCounted('/queues/peeked/jobs', () =>
      send('POST', '/queues/peeked/jobs/get', {count: 50, ackmode: 'ack_requeue_true', encoding: 'auto'}),
    )
    expect(await runDoctor(broker, 'peeked')).toMatchObject({
      exitCode: 0,
      findings: [{rule: 'no-consumer', message: 'has 10 messages and no consumer'}],
    })
  })

  it('accepts the heartbeats and the countdown tasks of Celery', {timeout: 600_000}, async (context) => {
    const {expect} = context
    await createVhost(broker, 'celery')
    startPython(context, 'celery', 'celery')
    await waitForStatistics('/vhosts/celery/channels', (channels: {messages_unacknowledged?: number}[]) =>
      channels.some((channel) => channel.messages_unacknowledged === 20),
    )
    // A heartbeat is sent every two seconds, so the tasks have been held for 50 seconds.
    await waitForCounter('/vhosts/celery', 'drop_unroutable', 25)
    expect(await runDoctor(broker, 'celery')).toMatchObject(healthy)
    if (!process.env.RMQCTL_TEST_FULL) return

    // After five minutes, any consumer that holds messages is reported.
    await waitForCounter('/vhosts/celery', 'drop_unroutable', 165, 400_000)
    const {exitCode, findings} = await runDoctor(broker, 'celery')
    expect(exitCode).toBe(0)
    // Up to 3.13, the broker shows that the worker is below its prefetch limit, so there is no finding.
    for (const finding of findings) {
      expect(finding).toMatchObject({
        message: expect.stringContaining('countdown'),
        command: 'rmqctl list_consumers -p celery',
      })
      await runSuggestion(broker, finding)
    }
  })

  it('finds a work queue with a short TTL that has lost its consumer, unlike its retry queue', async (context) => {
    const {expect} = context
    await createVhost(broker, 'retries')
    await declare('retries', 'work', {'x-message-ttl': 900_000, ...deadLetterTo('retry')})
    await declare('retries', 'retry', {'x-message-ttl': 86_400_000, ...deadLetterTo('work')})
    const channel = await (await connect(context, 'retries')).createChannel()
    const {consumerTag} = await channel.consume('work', (message) => message && channel.reject(message, false))
    await fillQueue(broker, 'retries', 'work', 5)
    await waitForStatistics<Counted>('/queues/retries/retry', (queue) => queue.messages === 5)
    await waitForCounter('/queues/retries/work', 'deliver', 5)
    expect(await runDoctor(broker, 'retries')).toMatchObject(healthy)

    await channel.cancel(consumerTag)
    const timer = setInterval(() => channel.sendToQueue('work', Buffer.alloc(0)), 500)
    context.onTestFinished(() => clearInterval(timer))
    const work = {rule: 'no-consumer', severity: 'error', objects: [{kind: 'queue', vhost: 'retries', name: 'work'}]}
    await vi.waitFor(
      async () => expect((await runDoctor(broker, 'retries')).findings[0]).toMatchObject(work),
      pollOptions,
    )
  })

  it('does not take the shovel of a move for a consumer that has gone', async (context) => {
    await createVhost(broker, 'parked')
    for (const name of ['inbox', 'sample']) await declare('parked', name)
    await fillQueue(broker, 'parked', 'inbox', 5)
    const channel = await (await connect(context, 'parked')).createChannel()
    const timer = setInterval(() => channel.sendToQueue('inbox', Buffer.alloc(0)), 500)
    context.onTestFinished(() => clearInterval(timer))
    await deliverCounted('/queues/parked/inbox', async () => {
      const args = ['move_messages', '-p', 'parked', 'inbox', 'sample', '--count', '1']
      context.expect((await runRmqctl(broker, args, asRmqctl)).exitCode).toBe(0)
    })
    // A lost consumer is reported once a minute has passed without a delivery.
    type Sampled = {message_stats?: {deliver_get_details?: {samples: {sample: number}[]}}}
    await waitForStatistics<Sampled>('/queues/parked/inbox?msg_rates_age=70&msg_rates_incr=5', ({message_stats}) =>
      Boolean(message_stats?.deliver_get_details?.samples.every(({sample}) => sample > 0)),
    )
    const {exitCode, findings} = await runDoctor(broker, 'parked')
    const inbox = findings.filter(({objects}) => objects[0]?.name === 'inbox')
    context.expect([exitCode, inbox]).toMatchObject([0, [{rule: 'no-consumer', severity: 'warning'}]])
  })

  it('finds the limits of a virtual host and of a user exactly when the broker enforces them', async (context) => {
    const {expect} = context
    await send('PUT', '/users/limited', {password: 's3cret', tags: ''})
    for (const vhost of ['limited', 'elsewhere']) await createVhost(broker, vhost, ['guest', 'limited'])
    for (const name of ['max-queues', 'max-connections']) await send('PUT', `/vhost-limits/limited/${name}`, {value: 2})
    for (const name of ['max-channels', 'max-connections'])
      await send('PUT', `/user-limits/limited/${name}`, {value: 3})
    const url = broker.amqpUrl.replace(/\/\/.*@/, '//limited:s3cret@')
    const open = async (vhost: string) => {
      const connection = await connect(context, vhost, url)
      await connection.createChannel()
      return connection
    }
    await open('elsewhere')
    await open('limited')
    await declare('limited', 'first')
    await waitForStatistics<{channels?: number}[]>(
      '/vhosts/limited/connections',
      ([connection]) => connection?.channels === 1,
    )
    expect(await runDoctor(broker, 'limited')).toMatchObject(healthy)

    const last = await open('limited')
    await declare('limited', 'second')
    const findings = await vi.waitFor(async () => {
      const {exitCode, findings} = await runDoctor(broker, 'limited')
      expect(exitCode).toBe(0)
      expect(
        findings.map(({rule, objects, message}) => `${rule} ${objects[0]?.kind} ${/max-\w+/.exec(message)}`),
      ).toEqual([
        'limit-reached vhost max-connections',
        'limit-reached vhost max-queues',
        'limit-reached user max-connections',
        'limit-reached user max-channels',
      ])
      return findings
    }, pollOptions)
    for (const finding of findings) expect((await runSuggestion(broker, finding)).stdout).toMatch(/ -> |second/)
    await expect(declare('limited', 'third')).rejects.toThrow('queue limit')
    await expect(connect(context, 'limited')).rejects.toThrow()
    await expect(connect(context, 'elsewhere', url)).rejects.toThrow()
    await expect(last.createChannel()).rejects.toThrow()
  })

  it('finds dead letters that a full queue refuses, among more queues than get a request each', async ({expect}) => {
    await createVhost(broker, 'refused')
    const strategy = {
      'x-queue-type': 'quorum',
      'x-dead-letter-strategy': 'at-least-once',
      'x-overflow': 'reject-publish',
    }
    await declare('refused', 'dead', {'x-max-length': 5, 'x-overflow': 'reject-publish'})
    await declare('refused', 'jobs', {...strategy, 'x-message-ttl': 1, ...deadLetterTo('dead')})
    await fillQueue(broker, 'refused', 'jobs', 20)
    for (const id of ids(60)) {
      await declare('refused', id)
      await send('POST', '/exchanges/refused/amq.default/publish', {
        routing_key: id,
        payload: '',
        payload_encoding: 'string',
        properties: {},
      })
    }
    const stuck = {
      rule: 'stuck-dead-letters',
      message: 'holds 15 dead letters that it cannot deliver: queue "dead" is full',
    }
    await vi.waitFor(
      async () => expect((await runDoctor(broker, 'refused')).findings[0]).toMatchObject(stuck),
      pollOptions,
    )
  })
})

it('an absent rate is 0 in checks and lists, but selects no queue for deletion', async (context) => {
  const {expect} = context
  const run = (...args: string[]) => runRmqctl(broker, [...args, '-p', 'rates'], asRmqctl)
  await createVhost(broker, 'rates')
  await declare('rates', 'idle')
  await declare('rates', 'filled', {'x-queue-type': 'quorum'})
  const channel = await (await connect(context, 'rates')).createChannel()
  channel.sendToQueue('filled', Buffer.alloc(0))
  await waitForCounter('/queues/rates/filled', 'publish', 1)
  await waitForStatistics<{consumer_count?: number}[]>(
    '/vhosts/rates/channels',
    ([first]) => first?.consumer_count === 0,
  )
  for (const name of ['idle', 'filled']) {
    const {stdout} = await run('check_queue', name, '--max', 'message_stats.redeliver_details.rate=5', '-o', 'nagios')
    expect(stdout).toMatch(/^RABBITMQ OK .*redeliver_details\.rate=0;;5/)
  }
  const where = ['--where', 'message_stats.deliver_get_details.rate=0']
  expect((await run('list_queues', '-s', 'name', ...where)).stdout).toBe('filled\nidle\n')
  expect((await run('list_channels', '-s', 'user', ...where)).stdout).toBe('guest\n')
  expect((await run('delete_queue', ...where)).stdout).toContain('No queues match')
})
