import {type ChannelModel, connect as connectClient} from 'amqplib'
import {afterAll, beforeAll, describe, expect, it} from 'vitest'

import {failureScenarios, raiseMemoryAlarm, setUpFailureScenarios} from '../../scripts/demo/failure_scenarios.ts'
import {callApi} from '../helpers/broker/api.ts'
import {waitForBroker} from '../helpers/live/clients.ts'
import {type PrintedFinding, runDoctor, runSuggestion} from '../helpers/live/doctor.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const [unhealthy, healthy] = ['troubled ä/b "c"', 'healthy ä/b "c"']

const doctor = (vhost?: string, username?: string) =>
  runDoctor(broker, vhost, username ? {RMQCTL_USERNAME: username, RMQCTL_PASSWORD: 's3cret'} : {})

const put = async (kind: string, name: string, body: object) => {
  const path = `/${kind}/${encodeURIComponent(healthy)}/${encodeURIComponent(name)}`
  expect((await callApi(broker, 'PUT', path, body)).status, path).toBeLessThan(300)
}

/** Healthy clients, each of which could cause a false positive. */
async function work(): Promise<() => Promise<void>> {
  const encodedVhost = encodeURIComponent(healthy)
  await callApi(broker, 'DELETE', `/vhosts/${encodedVhost}`)
  await callApi(broker, 'PUT', `/vhosts/${encodedVhost}`, {})
  await callApi(broker, 'PUT', `/permissions/${encodedVhost}/guest`, {configure: '.*', write: '.*', read: '.*'})
  const clients: ChannelModel[] = []
  const timers: NodeJS.Timeout[] = []
  const repeatEvery = (ms: number, act: () => void) => timers.push(setInterval(act, ms))
  const open = async (name: string) => {
    const client = await connectClient(`${broker.amqpUrl}/${encodedVhost}`, {clientProperties: {connection_name: name}})
    clients.push(client)
    return client.createChannel()
  }
  const body = Buffer.from('x')
  const durable = {durable: true}
  const typed = (type: string) => ({durable: true, arguments: {'x-queue-type': type}})
  const shop = await open('shop')
  await shop.assertExchange('events', 'topic')
  for (const [name, options] of Object.entries({
    classic: durable,
    quorum: typed('quorum'),
    stream: typed('stream'),
    archive: durable,
    films: durable,
    reports: durable,
    source: durable,
    target: durable,
    failed: durable,
    // Messages wait here for a second attempt.
    retry: {durable: true, arguments: {'x-message-ttl': 600_000, 'x-dead-letter-exchange': 'again'}},
    rejecting: {durable: true, arguments: {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'failed'}},
  }))
    await shop.assertQueue(name, options)
  await shop.assertExchange('again', 'fanout')
  await shop.bindQueue('classic', 'again', '')
  for (const name of ['classic', 'quorum', 'stream']) await shop.bindQueue(name, 'events', 'sold')
  // Some events have no subscriber.
  for (const key of ['sold', 'sold', 'seen']) repeatEvery(50, () => shop.publish('events', key, body))
  for (let i = 0; i < 20; i++) shop.sendToQueue('retry', body)

  const worker = await open('worker')
  await worker.prefetch(20)
  for (const name of ['classic', 'quorum', 'failed', 'target'])
    await worker.consume(name, (message) => message && worker.ack(message))
  const reader = await open('reader')
  await reader.prefetch(100)
  await reader.consume('stream', (message) => message && reader.ack(message), {
    arguments: {'x-stream-offset': 'first'},
  })
  // Each message takes minutes to process.
  const slowConsumer = await open('cinema')
  await slowConsumer.prefetch(1)
  for (let i = 0; i < 5; i++) slowConsumer.sendToQueue('films', body)
  await slowConsumer.consume('films', () => {})
  // This one acknowledges ten messages at a time, and gets one a second.
  const collector = await open('collector')
  await collector.prefetch(100)
  let collected = 0
  repeatEvery(1000, () => collector.sendToQueue('reports', body))
  await collector.consume('reports', (message) => message && ++collected % 10 === 0 && collector.ack(message, true))
  // Replies go to the client's reply queue.
  const client = await open('client')
  const {queue} = await client.assertQueue('', {exclusive: true})
  await client.consume(queue, () => {}, {noAck: true})
  repeatEvery(100, () => worker.sendToQueue(queue, body))

  repeatEvery(100, () => shop.sendToQueue('source', body))
  const [uri, protocol] = [`amqp:///${encodedVhost}`, 'amqp091']
  await put('parameters/shovel', 'shovel', {
    value: {
      'src-protocol': protocol,
      'src-uri': uri,
      'src-queue': 'source',
      'dest-protocol': protocol,
      'dest-uri': uri,
      'dest-queue': 'target',
    },
  })
  // The broker lists new consumers after some seconds.
  await waitForBroker(
    'list all consumers',
    async () => (await callApi(broker, 'GET', `/consumers/${encodedVhost}`)).body.length >= 9,
  )
  await put('policies', 'all', {pattern: '', definition: {'max-length': 1_000_000}, 'apply-to': 'queues'})
  return async () => {
    for (const timer of timers) clearInterval(timer)
    await Promise.all(clients.map((client) => client.close()))
    await callApi(broker, 'DELETE', `/vhosts/${encodedVhost}`)
  }
}

describe('doctor', () => {
  const ends: (() => Promise<void>)[] = []
  beforeAll(async () => {
    ends.push(await setUpFailureScenarios(broker, unhealthy), await work())
  })
  afterAll(async () => {
    for (const end of ends) await end()
  })

  it('finds each failure with the application that causes it, and nothing else', async () => {
    const readFindings = async () =>
      (await doctor(unhealthy)).findings
        .map(({rule, objects: [object], clients}) => [rule, object?.name, clients[0]?.name])
        .sort()
    const expected = failureScenarios.map(({rule, object = unhealthy, client}) => [rule, object, client])
    // Some need samples of more than a minute.
    await expect.poll(readFindings, {timeout: 180_000, interval: 1000}).toEqual(expected.sort())

    // A rate can be zero for a moment, so their number may be another one now.
    const {exitCode, stderr, findings} = await doctor(unhealthy)
    const errors = findings.filter(({severity}) => severity === 'error')
    expect({exitCode, stderr}).toEqual({exitCode: 69, stderr: `Error: ${errors.length} errors found.\n`})
  })

  it('has its findings about one queue in describe_queue', async () => {
    const argv = ['--username', 'guest', 'describe_queue', '-p', unhealthy, 'invoices', '--formatter', 'json']
    const {exitCode, stdout} = await runRmqctl(broker, argv, asRmqctl)
    const {name, type, messages, leader, consumers, findings} = JSON.parse(stdout)
    expect({exitCode, name, type, messages, leader}).toEqual({
      exitCode: 0,
      name: 'invoices',
      type: 'quorum',
      messages: 200,
      leader: broker.node,
    })
    expect(consumers).toMatchObject([{client: {name: 'billing-worker'}, messages_unacknowledged: 50}])
    // The suggested command must reach the same broker.
    const command = expect.stringMatching(/^rmqctl --username guest close_connection /)
    expect(findings).toMatchObject([{rule: 'stuck-consumer', clients: [{name: 'billing-worker'}], command}])
  })

  it('finds nothing on a healthy broker', async () => {
    for (let i = 0; i < 10; i++)
      expect(await doctor(healthy)).toEqual({exitCode: 0, stderr: '', findings: [], hidden: []})
  })

  it('lists the skipped checks, and reports no false findings for objects that the user cannot see', async () => {
    const [nodeChecks, connectionCheck] = [
      ['federation links', 'federation upstreams', 'nodes', 'shovels'],
      'connections of other users',
    ]
    const visible = [
      'unroutable-dead-letters',
      'stuck-dead-letters',
      'redelivery-loop',
      'growing-queue',
      'no-consumer',
      'ineffective-policy',
      'queue-full',
      'expiring-queue',
      'missing-target',
    ]
    const connectionRules = ['channel-limit', 'channel-leak', 'connection-leak', 'stuck-consumer', 'unroutable']
    const parameterCheck = 'shovels that have not started'
    for (const [tag, hasAccess, vhost, hidden, rules] of [
      ['management', true, unhealthy, [connectionCheck, ...nodeChecks], visible],
      // It does not see the virtual host /, but that was not requested.
      ['management', true, undefined, [connectionCheck, ...nodeChecks], visible],
      [
        'monitoring',
        false,
        undefined,
        ['virtual hosts without permissions', parameterCheck],
        [...connectionRules, 'unchecked-vhost'],
      ],
    ] as const) {
      const user = `doctor_${tag}`
      await callApi(broker, 'PUT', `/users/${user}`, {password: 's3cret', tags: tag})
      const grant = {configure: '', write: '', read: ''}
      if (hasAccess) await callApi(broker, 'PUT', `/permissions/${encodeURIComponent(unhealthy)}/${user}`, grant)
      const found = await doctor(vhost, user)
      const queueFindings = found.findings.filter(({objects: [object]}) =>
        [object?.vhost, object?.name].includes(unhealthy),
      )
      // From 4.3.3 on, only administrators may list the limits of all users. --vhost reads those of connected users.
      const expected = [...hidden, ...(isVersionAtLeast('4.3') && !vhost ? ['user limits'] : [])].sort()
      expect({tag, vhost, hidden: found.hidden}).toEqual({tag, vhost, hidden: expected})
      // Rates can be zero for a moment, so one may be missing.
      expect(queueFindings.length).toBeGreaterThan(1)
      expect(rules).toEqual(expect.arrayContaining(queueFindings.map(({rule}) => rule)))
      expect(found.stderr).toContain(`Not checked (insufficient permissions): ${expected.join(', ')}.\n`)
      if (!hasAccess) {
        const env = {RMQCTL_USERNAME: user, RMQCTL_PASSWORD: 's3cret'}
        const refused = await runRmqctl(broker, ['doctor', '-p', unhealthy], {...asRmqctl, env})
        expect(refused).toMatchObject({exitCode: 77, stderr: expect.stringContaining('cannot be checked')})
      }
      await callApi(broker, 'DELETE', `/users/${user}`)
    }
  })

  it('names the clients that an alarm blocks', async () => {
    const end = await raiseMemoryAlarm(broker)
    try {
      let alarm: PrintedFinding | undefined
      await waitForBroker('block publishers', async () => {
        alarm = (await doctor(unhealthy)).findings.find(({rule}) => rule === 'alarm')
        return Number(alarm?.clients.length) >= 4
      })
      expect(alarm).toMatchObject({
        objects: [{kind: 'node', name: broker.node}],
        message: expect.stringMatching(
          /^has a memory alarm \(.* used, .* allowed\), so publishers are blocked on all nodes$/,
        ),
      })
      expect(alarm?.clients.map(({name}) => name).toSorted()).toEqual([
        'csv-importer',
        'notifier',
        'uploads',
        'web-shop',
      ])
      if (alarm) await runSuggestion(broker, alarm)
    } finally {
      await end()
    }
  })
})
