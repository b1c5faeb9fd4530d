import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, beforeAll, describe, expect, inject, it, onTestFinished, vi} from 'vitest'
import {countBy} from '../../src/lib/collections.ts'
import {startBroker} from '../helpers/broker/index.ts'
import {findFreePorts} from '../helpers/broker/ports.ts'
import {compareRows} from '../helpers/live/compare.ts'
import {clusterPollOptions} from '../helpers/live/nodes.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import * as clients from '../helpers/live/subscribers.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'
import {type Case, cases} from './cases.ts'
import {createScratchVhost, populate} from './fixture.ts'
import {type Command, listApiCommands, prepareCase} from './prepare.ts'

const state = inject('state')
const directory = mkdtempSync(join(tmpdir(), 'protocols-'))
const [{amqp: mqttPort = 0, management: stompPort = 0} = {}] = await findFreePorts(1)
const broker = await startBroker({
  version: state.version,
  isStock: true,
  hasDefaultIntervals: true,
  plugins: ['mqtt', 'stomp', 'stream', 'stream_management', 'amqp1_0', 'shovel'].map((name) => `rabbitmq_${name}`),
  config: [
    `mqtt.listeners.tcp.1 = 127.0.0.1:${mqttPort}`,
    `stomp.listeners.tcp.1 = 127.0.0.1:${stompPort}`,
    'stream.advertised_host = 127.0.0.1',
  ],
})
const get = (path: string) => sendRequest(broker, 'GET', path)
const {listeners} = await get('/overview')
const streamPort = listeners.find(({protocol}: {protocol: string}) => protocol === 'stream').port

const qos0Queue = 'mqtt-subscription-sensorqos0'
const as = (username: string, port: number) => ({port, username, password: 's3cret'})
const durableHeaders = {id: 'feed', durable: 'true', 'auto-delete': 'false'}

/** Each function connects a subscriber to the topic `news`. Those whose queues can be converted log in as `packer`. */
const subscribe = {
  mqttQos0: () => clients.subscribeMqtt(as('device', mqttPort), 'news', 0, {clientId: 'sensor'}),
  mqttQos1: () => clients.subscribeMqtt(as('device', mqttPort), 'news', 1, {clientId: 'meter', clean: false}),
  stomp: () => clients.subscribeStomp(as('device', stompPort), '/topic/news'),
  durableStomp: () => clients.subscribeStomp(as('packer', stompPort), '/topic/news', durableHeaders),
  stream: () => clients.subscribeStream(as('device', streamPort), 'log'),
  amqp10: () =>
    clients.subscribeAmqp10(
      as('packer', broker.amqpPort),
      isVersionAtLeast('4.0') ? '/queues/tasks' : '/amq/queue/tasks',
      'packing',
    ),
}
const subscribers = new Map<string, clients.Subscriber>()

async function connectSubscribers(): Promise<void> {
  for (const [name, connect] of Object.entries(subscribe)) subscribers.set(name, await connect())
  await vi.waitFor(async () => {
    const queues: {name: string; consumers?: number}[] = await get('/queues')
    expect(queues.filter(({consumers}) => consumers === undefined).map(({name}) => name)).toEqual([qos0Queue])
    expect(queues.filter(({consumers}) => consumers === 1)).toHaveLength(5)
    expect(await get('/consumers')).toHaveLength(5)
    // The stream client has two connections. One of AMQP 1.0 has no state before 4.0.
    const connections: {state?: string; protocol?: string}[] = await get('/connections')
    expect(connections.filter((each) => each.state === 'running' || each.protocol === 'AMQP 1.0')).toHaveLength(7)
    const channels: {consumer_count?: number}[] = await get('/channels')
    expect(channels.filter((each) => each.consumer_count)).toHaveLength(isVersionAtLeast('4.0') ? 2 : 3)
  }, clusterPollOptions)
}

/** Publishes a message to the topic, and expects every subscriber to receive it once. */
async function expectDelivery(payload: string): Promise<void> {
  const message = {routing_key: 'news', payload, payload_encoding: 'string', properties: {}}
  await sendRequest(broker, 'POST', '/exchanges/%2F/amq.topic/publish', message)
  const count = ({received}: clients.Subscriber) => received.filter((each) => each === payload).length
  await expect
    .poll(() => Object.fromEntries([...subscribers].map(([name, each]) => [name, count(each)])), clusterPollOptions)
    .toEqual({mqttQos0: 1, mqttQos1: 1, stomp: 1, durableStomp: 1, stream: 1, amqp10: 1})
}

const traceLine = /^([A-Z]+ http:\S+) \S+ \d+ ms$/

/** A wait for statistics repeats its request twice a second. */
const maxRepetitions = 4
const statisticsPath = /\/(queues|connections|channels|consumers)\b/

/** Runs rmqctl. `messages` has the lines of stderr, and `polls` the requests for statistics that it has repeated. */
async function run(...args: string[]) {
  const {stderr, ...outcome} = await runRmqctl(broker, args, {...asRmqctl, env: {RMQCTL_TRACE_HTTP: '1'}})
  const lines = stderr.split('\n').filter(Boolean)
  const requestCounts = countBy(
    lines.flatMap((line) => traceLine.exec(line)?.[1] ?? []),
    (request) => request,
  )
  return {
    ...outcome,
    messages: lines.filter((line) => !traceLine.test(line)),
    polls: [...requestCounts].flatMap(([request, count]) =>
      count > maxRepetitions && statisticsPath.test(request) ? request : [],
    ),
  }
}

/** The cases of all read commands, and the dry runs of all others. They run without the set-up of the case. */
const runs = (await listApiCommands())
  .filter(({id}) => !id.startsWith('migrate:'))
  .flatMap((command) =>
    [cases[command.id] ?? {}]
      .flat()
      .filter(({when}) => when?.(state) ?? true)
      .map(({args, file, isGlobal}) => ({command, testCase: {args, file, isGlobal} as Case})),
  )

async function runCase(command: Command, testCase: Case) {
  const {argv} = await prepareCase({directory}, command, testCase, {broker, vhost: '/', state, lastNode: broker.node})
  return run(...argv, ...(command.writes ? ['--dry-run'] : []))
}

const outcomesWithoutSubscribers = new Map<Case, Awaited<ReturnType<typeof run>>>()

beforeAll(async () => {
  const put = (path: string, body: object) => sendRequest(broker, 'PUT', path, body)
  await populate(broker, broker, true)
  await createScratchVhost(broker, '/')
  for (const user of ['device', 'packer']) {
    await put(`/users/${user}`, {password: 's3cret', tags: ''})
    await put(`/permissions/%2F/${user}`, {configure: '.*', write: '.*', read: '.*'})
  }
  await put('/queues/%2F/tasks', {durable: true})
  await put('/queues/%2F/log', {durable: true, arguments: {'x-queue-type': 'stream', 'x-max-age': '7D'}})
  for (const queue of ['tasks', 'log'])
    await sendRequest(broker, 'POST', `/bindings/%2F/e/amq.topic/q/${queue}`, {routing_key: 'news'})
  await vi.waitFor(async () => {
    const queues: {consumers?: number}[] = await get('/queues')
    expect(queues.filter(({consumers}) => consumers === undefined)).toEqual([])
    expect(await get('/queues/%2F/source')).toMatchObject({messages: 10})
    expect(await get('/connections')).toEqual([])
  }, clusterPollOptions)
  for (const {command, testCase} of runs) outcomesWithoutSubscribers.set(testCase, await runCase(command, testCase))
  await connectSubscribers()
})

afterAll(async () => {
  await Promise.allSettled([...subscribers.values()].map((each) => each.close()))
  await broker.stop()
  rmSync(directory, {recursive: true})
})

describe('subscribers cause no wait, failure or needless message in', () => {
  const oneMessage = (pattern: RegExp) => [expect.stringMatching(pattern)]
  const differences: Record<string, object> = {
    // The STOMP plugin declares such a queue before 4.3. 3.13.7 does not detect it.
    ...(state.version === '4.2.5' && {
      check_if_any_deprecated_features_are_used: {exitCode: 69, messages: ['transient_nonexcl_queues']},
      check_upgrade: {exitCode: 69, messages: ['1 problem must be fixed before the upgrade.']},
    }),
    list_stomp_connections: {messages: oneMessage(/has no session_id/)},
    'apply {file} --prune': {messages: oneMessage(/queue 'log', stop its consumers/)},
    // STOMP and AMQP 1.0 clients can declare any queue.
    'convert_queues source': {exitCode: 2, messages: oneMessage(/may affect .*packer/)},
  }

  for (const {command, testCase} of runs) {
    const title = `${command.id} ${testCase.args ?? ''}`.trim()
    it(title, async () => {
      const {exitCode, messages, polls} = await runCase(command, testCase)
      const expected = outcomesWithoutSubscribers.get(testCase)
      expect({exitCode, messages: messages.filter((each) => !/has AMQP 1\.0 clients/.test(each)), polls}).toEqual({
        exitCode: expected?.exitCode,
        messages: expected?.messages,
        polls: [],
        ...differences[title],
      })
    })
  }
})

describe('a selection of queues', () => {
  it.each([
    ['purge_queue --match ^other', /No queues match/],
    ['delete_queue --match ^other', /No queues match/],
    ['purge_queue --match ^mqtt- --dry-run', /meterqos1\b.*Excluded: 1 protected/s],
    ['delete_queue --match subscription --where consumers=0 --dry-run', /No queues match\.\nDry run/],
    ['list_queues -s --match qos0 --where messages=0 name', /^mqtt-subscription-sensorqos0\n$/],
    ['convert_queues --disconnect --dry-run', /± queue +source/],
  ])('does not wait in %s', async (line, shows) => {
    const {stdout, exitCode, messages, polls} = await run(...line.split(' '))
    expect({exitCode, polls}).toEqual({exitCode: 0, polls: []})
    expect([stdout, ...messages].join('')).toMatch(shows)
  })
})

describe('the queue of an MQTT subscriber with QoS 0', () => {
  it('is described as empty and in use', async () => {
    const {stdout} = await run('describe_queue', qos0Queue)
    expect(stdout).toMatch(
      /MQTT QoS 0, durable, exclusive\n.*messages +none\n.*Consumers\n +sensor .*Problems\n +none/s,
    )
  })

  it('passes check_queue', async () => {
    expect(await run('check_queue', qos0Queue, 'messages=0', 'consumers=1', 'state=running')).toMatchObject({
      exitCode: 0,
    })
  })

  it('has its counts in top', async () => {
    expect(JSON.parse((await run('top', '--json')).stdout)).toContainEqual(
      expect.objectContaining({name: qos0Queue, messages_ready: 0, messages_unacknowledged: 0, consumers: 1}),
    )
  })
})

it('describe_queue names an AMQP 1.0 consumer, and shows no rates that the broker does not count', async () => {
  const {stdout} = await run('describe_queue', 'tasks')
  expect(stdout).toMatch(/Consumers\n .*user packer/)
  expect(/per second +unknown/.test(stdout)).toBe(isVersionAtLeast('4.0'))
})

describe('side by side', () => {
  const queueColumns = 'name type durable auto_delete exclusive state policy messages_ready messages_unacknowledged'
  const lists = [
    ['list_queues', qos0Queue],
    [`list_queues ${queueColumns} messages consumers`, 'MQTT QoS 0'],
    ['list_queues name type', 'MQTT QoS 0'],
    ['list_queues name messages consumers --formatter json', qos0Queue],
    ['list_bindings', qos0Queue],
    ['list_exchanges', 'amq.topic'],
    ['list_connections user peer_port protocol', isVersionAtLeast('4.0') ? 'packer' : ''],
    ['list_channels user consumer_count', 'device'],
    ['list_stomp_connections conn_name auth_login', 'device'],
    ['list_stream_connections conn_name user --formatter json', 'device'],
    ['list_stream_consumers stream subscription_id --formatter json', 'log'],
    // rabbitmqctl 3.13.7 finds only a listener on all addresses.
    ...(isVersionAtLeast('4.2') ? [['list_mqtt_connections client_id conn_name user', 'sensor']] : []),
  ] as const
  compareRows(
    broker,
    lists.map(([line, contains]) => ({args: line.split(' '), contains})),
  )

  it('lists the consumers, on which rabbitmqctl crashes', async () => {
    const {stdout} = await run('list_consumers', '-s', 'queue_name')
    expect(stdout).toMatch(/^mqtt-subscription-meterqos1\n(stomp-subscription-\S+\n){2}tasks\n$/)
    const original = await broker.rabbitmqctl('list_consumers')
    expect(original.stdout + original.stderr).toContain('function_clause')
  })

  it('lists MQTT clients as JSON', async () => {
    const {stdout} = await run(
      'list_mqtt_connections',
      '--json',
      'client_id',
      'user',
      'peer_host',
      '--sort',
      'client_id',
    )
    expect(JSON.parse(stdout)).toEqual(
      ['meter', 'sensor'].map((id) => ({client_id: id, user: 'device', peer_host: '127.0.0.1'})),
    )
  })
})

describe('without a backlog', () => {
  beforeAll(async () => {
    for (const name of ['orders', 'source']) await sendRequest(broker, 'DELETE', `/queues/%2F/${name}`)
  })

  it('doctor finds nothing', async () => {
    await expectDelivery('first')
    expect(await run('doctor')).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('No problems found'),
      messages: [],
      polls: [],
    })
    expect(await run('doctor', '-o', 'nagios')).toMatchObject({exitCode: 0, stdout: expect.stringContaining('OK')})
  })

  // test/cluster/upgrade/stomp.test.ts shows that the node of 4.2.5, which has Khepri, would not start.
  it.skipIf(isVersionAtLeast('4.3'))('check_upgrade reports only a queue that keeps 4.3 from starting', async () => {
    const {findings} = JSON.parse((await run('check_upgrade', '4.3', '--json')).stdout)
    const failures = findings.filter(({category}: {category: string}) => ['blocker', 'breaking'].includes(category))
    expect(failures).toMatchObject(state.version === '4.2.5' ? [{rule: 'stomp-subscriptions'}] : [])
  })

  it('apply --prune leaves the subscriptions working', async () => {
    const file = join(directory, 'dump.yaml')
    writeFileSync(file, (await run('dump', '-p', '/')).stdout)
    await sendRequest(broker, 'PUT', '/queues/%2F/stray', {durable: true})
    const stdout = expect.stringMatching(/- queue +stray/)
    expect(await run('diff', '-p', '/', file, '--prune')).toMatchObject({exitCode: 0, stdout, polls: []})
    expect(await run('apply', '-p', '/', file, '--prune', '--yes')).toMatchObject({exitCode: 0, stdout, polls: []})
    await expectDelivery('pruned')
  })

  it('convert_queues needs --disconnect for the AMQP 1.0 consumer and the durable STOMP subscription', async () => {
    const {exitCode, stdout, messages} = await run('convert_queues', '--yes')
    expect([exitCode, messages.at(-1)]).toEqual([2, 'Error: nothing was changed: the plan needs --disconnect.'])
    expect(stdout.match(/temporarily blocks clients of .*/g)).toEqual(
      Array(2).fill('temporarily blocks clients of packer from connecting to any vhost'),
    )
  })

  it.for([0, 1] as const)(
    'convert_queues --disconnect refuses to end a clean QoS %i session of the same user',
    async (qos) => {
      const {close} = await clients.subscribeMqtt(as('packer', mqttPort), 'news', qos, {clientId: 'scale'})
      // From 3.12 on, a subscription with QoS 0 has no consumer.
      const path = qos === 0 && isVersionAtLeast('3.12') ? '/connections' : '/consumers'
      const isListed = async () => /"scale"|scaleqos/.test(JSON.stringify(await get(path)))
      onTestFinished(async () => {
        await close()
        await vi.waitUntil(async () => !(await isListed()), clusterPollOptions)
      })
      await vi.waitUntil(isListed, clusterPollOptions)
      expect(await run('convert_queues', '--disconnect', '--yes')).toMatchObject({
        exitCode: 2,
        stdout: expect.stringContaining(`temporary subscription "mqtt-subscription-scaleqos${qos}"`),
      })
    },
  )

  it('convert_queues --disconnect leaves the subscriptions working, also after they reconnect', async () => {
    expect(await run('convert_queues', '--disconnect', '--yes')).toMatchObject({exitCode: 0})
    expect(await get('/queues/%2F/tasks')).toMatchObject({type: 'quorum'})
    subscribers.set('durableStomp', await subscribe.durableStomp())
    await expectDelivery('converted')

    for (const [name, connect] of Object.entries(subscribe)) {
      await subscribers.get(name)?.close()
      subscribers.set(name, await connect())
    }
    await expectDelivery('reconnected')
  })
})

describe('close_connection', () => {
  it('closes an MQTT connection by its client ID, and no other', async () => {
    const [target, neighbour] = [
      await clients.subscribeMqtt(as('device', mqttPort), 'other', 0, {clientId: 'probe'}),
      await clients.subscribeMqtt(as('device', mqttPort), 'other', 0, {clientId: 'probe2'}),
    ]
    onTestFinished(() => Promise.all([target.close(), neighbour.close()]).then(() => {}))
    expect(await run('close_connection', 'probe', 'bye')).toMatchObject({exitCode: 0, messages: []})
    await expect.poll(() => target.client.connected).toBe(false)
    expect(neighbour.client.connected).toBe(true)
  })

  it('takes the same names with --match, as the lists do', async () => {
    const target = await clients.subscribeMqtt(as('device', mqttPort), 'other', 0, {clientId: 'gauge'})
    onTestFinished(() => target.close())
    expect((await run('list_mqtt_connections', '-s', '--match', '^gauge$', 'client_id')).stdout).toBe('gauge\n')
    const {stdout} = await run('close_connection', '--match', '^gauge$', '--yes', 'bye')
    expect(stdout).toContain('1 connection was closed.')
    await expect.poll(() => target.client.connected).toBe(false)
  })
})
