import {describe, expect, it} from 'vitest'
import {listQueuesWithCounts} from '../../../src/client/api/consumers.js'
import {readsStatistics} from '../../../src/client/data_sources.js'
import {HttpClient} from '../../../src/client/http/client.js'
import {useFakeClock} from '../../helpers/clock.js'
import {FakeBroker} from '../../helpers/fake_broker.js'
import {
  management,
  mockConnections,
  mockDisabledStatistics,
  mockOverview,
  mockRefusedChannelLookup,
  mockWhoami,
  origin,
} from '../../helpers/management.js'
import {mockNetwork, useSettledStatistics, withHealthyBroker} from '../../helpers/network.js'
import {mockQueueSources} from '../../helpers/queue_sources.js'
import {run, runAs} from '../../helpers/run.js'
import {createSettings} from '../../helpers/settings.js'

mockNetwork()
useSettledStatistics()

const mockSettings = (text: string) =>
  management().get('/api/config/effective').reply(200, `[{rabbit,[${text}]}]`, {'content-type': 'text/plain'})

it.each([
  ['/queues/v', {columns: 'name,consumers'}, true],
  ['/queues/v/q', {}, true],
  ['/queues/v/q', {columns: 'type,arguments'}, false],
  ['/queues/v/q/bindings', {}, false],
  ['/queues/v', {disable_stats: 'true'}, false],
  ['/exchanges/v', {columns: 'message_stats.publish_in'}, true],
  ['/connections', {columns: 'name,protocol'}, false],
  ['/vhosts/v/channels', {columns: 'name'}, true],
  ['/nodes', {columns: 'running,applications.name,applications.version'}, false],
  ['/nodes/n', {columns: 'partitions'}, true],
  ['/overview', {columns: 'listeners.port'}, false],
])('GET %s with %j reads statistics: %s', (path, query, expected) => {
  expect(readsStatistics(path, query)).toBe(expected)
})

describe('wait_for_statistics', () => {
  const env = {RMQCTL_WAIT_FOR_STATISTICS: '1'}
  const list = (...args: string[]) => runAs('rabbitmqctl', env, '-s', 'list_queues', '-p', 'orders', ...args)
  const queue = {name: 'q', type: 'classic', messages: 7, consumers: 1}

  it.each([
    ['classic', 'messages', [], ['totals']],
    ['quorum', 'policy', [], ['metadata']],
    ['quorum', 'messages', [10_500], ['totals', 'totals']],
    ['classic', 'messages,consumers', [10_500], ['statistics', 'totals', 'totals']],
  ])('for a %s queue with the columns %s waits %j ms', async (type, columns, expectedSleeps, expectedSources) => {
    const sleeps = useFakeClock()
    const sources = mockQueueSources([{...queue, type}], [queue])
    expect(await list(columns)).toMatchObject({exitCode: 0})
    expect(sleeps).toEqual(expectedSleeps)
    expect(sources.sort()).toEqual(expectedSources)
  })

  it('uses a longer interval of the broker', async () => {
    const sleeps = useFakeClock()
    mockSettings('{collect_statistics_interval,30000}')
    mockQueueSources([queue], [queue])
    expect(await list('consumers')).toMatchObject({stdout: '1\n'})
    expect(sleeps).toEqual([35_500])
  })

  it('fails instead of printing stale values if the timeout is too short', async () => {
    mockQueueSources([{...queue, type: 'quorum'}])
    expect(await list('-t', '5')).toEqual({
      exitCode: 75,
      stdout: '',
      stderr: 'Error: waiting for the statistics to refresh takes 10.5 seconds: use a longer --timeout.\n',
    })
  })

  it('repeats a request whose response arrives after the wait', async ({onTestFinished}) => {
    useFakeClock()
    const client = HttpClient.connect({...createSettings(origin), waitsForStatistics: true})
    onTestFinished(client.close)
    mockSettings('')
    management()
      .get('/api/cluster-name')
      .reply(200, () => client.awaitStatistics().then(() => ({name: 'old'})))
    management().get('/api/cluster-name').reply(200, {name: 'new'})
    expect(await client.get('/cluster-name')).toEqual({name: 'new'})
  })

  it('does not pause between the changes of a command', async ({onTestFinished}) => {
    useFakeClock()
    const client = HttpClient.connect({...createSettings(origin), waitsForStatistics: true})
    onTestFinished(client.close)
    management().put('/api/cluster-name').reply(204)
    await client.put('/cluster-name', {name: 'mq'})
    expect(await client.awaitStatistics()).toBe(false)
  })

  it('does not delay a command that reads no statistics', async () => {
    const sleeps = useFakeClock()
    new FakeBroker()
    expect(await runAs('rmqctl', env, 'declare_queue', 'q')).toMatchObject({exitCode: 0})
    expect(sleeps).toEqual([])
  })
})

describe('a connection that is not in the statistics', () => {
  const tracked = (peerPort: number, port = 5672) => ({
    name: `[::1]:${peerPort} -> [::1]:${port}`,
    node: 'n',
    vhost: '/',
    user: 'u',
  })
  const reported = (peerPort: number) => ({
    ...tracked(peerPort),
    peer_port: peerPort,
    type: 'network',
    protocol: 'AMQP 0-9-1',
  })
  const mockTracked = (...connections: object[]) =>
    management()
      .get('/api/connections')
      .query((query) => query.disable_stats === 'true')
      .reply(200, connections)

  it('is waited for, unlike those that are opened later', async () => {
    useFakeClock()
    mockOverview('4.2.5')
    mockTracked(tracked(1), {name: '<rabbit@one.1.2.0>'})
    mockConnections().reply(200, [])
    mockTracked(tracked(1), tracked(2))
    mockConnections().reply(200, [reported(1)])
    expect(await run('-s', 'list_connections', 'peer_port')).toEqual({exitCode: 0, stdout: '1\n', stderr: ''})
  })

  it.each([
    [true, '::1\t1\n', ''],
    [false, '::1\t1\n::1\t2\n', expect.stringContaining('other protocols')],
  ])('is listed without statistics; the AMQP ports are known: %s', async (isKnown, stdout, stderr) => {
    mockOverview('4.2.5')
    mockRefusedChannelLookup()
    mockTracked(tracked(1), tracked(2, 1883))
    mockConnections().reply(200, [tracked(1), tracked(2, 1883)])
    if (isKnown) {
      mockSettings('{tcp_listeners,[{"::1",5672}]}')
      management()
        .get('/api/health/checks/port-listener/0')
        .reply(503, {status: 'failed', reason: 'none', ports: [1883, 5672]})
    }
    expect(await run('-s', 'list_connections', 'peer_host', 'peer_port')).toEqual({exitCode: 0, stdout, stderr})
  })

  it('is listed at once, with a warning, if the timeout is short', async () => {
    useFakeClock()
    mockOverview('4.2.5')
    mockTracked(tracked(1))
    mockConnections().reply(200, [])
    expect(await run('-s', 'list_connections', '-t', '2', 'peer_port')).toEqual({
      exitCode: 0,
      stdout: '1\n',
      stderr: expect.stringContaining('no statistics yet'),
    })
  })

  it('is closed after a wait on 4.3 if its user may be external', async () => {
    const sleeps = useFakeClock()
    mockWhoami(['administrator'])
    mockSettings('{auth_backends,[rabbit_auth_backend_internal,rabbit_auth_backend_ldap]}')
    mockConnections().reply(200, () => (sleeps.length > 0 ? [reported(1)] : []))
    management()
      .delete(/connections/)
      .reply(204)
    expect(await run('-s', 'close_all_connections', 'bye')).toMatchObject({stdout: 'Closed 1 connections\n'})
    expect(sleeps).toEqual([5500])
  })
})

it('counts the consumers for a deletion after the wait for a new queue', async ({onTestFinished}) => {
  const sleeps = useFakeClock()
  const client = HttpClient.connect(createSettings(origin))
  onTestFinished(client.close)
  const queue = {name: 'q', type: 'stream'}
  mockQueueSources([queue], [queue], [{...queue, messages: 0, consumers: 0}])
  management()
    .get('/api/consumers/orders')
    .query(true)
    .reply(200, () => (sleeps.length > 0 ? [{queue: {name: 'q'}}] : []))
  const listed = await withHealthyBroker(() => listQueuesWithCounts(client, 'orders', ['messages', 'consumers']))
  expect(listed).toMatchObject([{consumers: 1}])
})

describe('a list that succeeds without statistics', () => {
  const name = '[::1]:1 -> [::1]:5672'
  const connection = {name, node: 'n', vhost: '/', user: 'u', protocol: 'AMQP 0-9-1', type: 'network'}

  it.each([
    ['list_channels user', '/channels', []],
    ['list_channels user consumer_count', '/channels', [{name: `${name} (1)`, node: 'n', user: 'u'}]],
    ['list_connections user state', '/connections', [connection]],
    ['list_mqtt_connections user', '/connections', [connection]],
    ['streams list_stream_connections user frame_max', '/stream/connections', [connection]],
  ])('is refused by %s', async (line, path, items) => {
    mockDisabledStatistics()
    management().get(`/api${path}`).query(true).reply(200, items)
    expect(await run('-s', ...line.split(' '))).toEqual({
      exitCode: 69,
      stdout: '',
      stderr: expect.stringContaining('management.disable_stats'),
    })
  })

  it.each([
    ['list_channels user', '4.2.5', '/channels', []],
    ['list_channels user', '4.3.6', '/channels', [{name: `${name} (1)`, node: 'n', user: 'u'}]],
    ['list_mqtt_connections user', '4.3.6', '/connections', [{...connection, state: 'running'}]],
  ])('is ruled out by %s on %s without a request for the setting', async (line, version, path, items) => {
    let settingRequests = 0
    const reply = () => {
      settingRequests++
      return {disable_stats: false}
    }
    management()
      .get('/api/whoami')
      .optionally()
      .reply(200, {name: 'u', tags: ['management']})
    management().get('/api/connections/username/u').query(true).optionally().reply(200, [])
    management().get('/api/overview').query({columns: 'disable_stats'}).optionally().reply(200, reply)
    if (version !== '4.3.6') mockOverview(version)
    management().get(`/api${path}`).query(true).reply(200, items)
    expect({...(await run('-s', ...line.split(' '))), settingRequests}).toMatchObject({exitCode: 0, settingRequests: 0})
  })
})
