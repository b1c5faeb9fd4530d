import {describe, expect, it} from 'vitest'
import {findByClient} from '../../../src/client/api/connections/index.ts'
import {listQueuesWithCounts} from '../../../src/client/api/consumers.ts'
import {readsStatistics} from '../../../src/client/data_sources.ts'
import {HttpClient} from '../../../src/client/http/client.ts'
import {addQueueHistories, type QueueSnapshot} from '../../../src/operations/snapshot/history.ts'
import {useFakeClock} from '../../helpers/clock.ts'
import {FakeBroker} from '../../helpers/fake_broker.ts'
import {
  management,
  mockConnections,
  mockDisabledStatistics,
  mockNoHiddenClients,
  mockOverview,
  mockRefusedChannelLookup,
  mockWhoami,
  notFound,
  origin,
} from '../../helpers/management.ts'
import {connectToMock} from '../../helpers/mock_client.ts'
import {mockNetwork, useSettledStatistics, withHealthyBroker} from '../../helpers/network.ts'
import {fakeServers} from '../../helpers/nock_bridge.ts'
import {mockQueueSources} from '../../helpers/queue_sources.ts'
import {run, runAs} from '../../helpers/run.ts'
import {createSettings} from '../../helpers/settings.ts'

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
    ['classic', 'messages,consumers', [10_500], ['statistics', 'totals']],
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

  interface Scenario {
    /** The connections that are open, and those that have statistics, after a number of sleeps. */
    listOpen(sleepCount: number): {name: string}[]
    listReported?(sleepCount: number): {name: string}[]
    version?: string
    plugin?: string
    tag?: string
    alarms?: [status: number, body: object]
  }

  async function runList(line: string, scenario: Scenario) {
    const {listOpen, listReported = () => [], version = '4.2.5', plugin = 'other', tag = 'monitoring'} = scenario
    const sleeps = useFakeClock()
    const listeners = Object.entries({amqp: 5800, mqtt: 1883}).map(([protocol, port]) => ({node: 'n', protocol, port}))
    const counts = {listings: 0, lookups: 0}
    fakeServers.set(origin, (_, {pathname, searchParams: query}) => {
      if (pathname === '/api/whoami') return [200, {name: 'u', tags: [tag]}]
      if (pathname === '/api/consumers' || pathname === '/api/queues') return [200, []]
      if (pathname === '/api/overview')
        return [200, {rabbitmq_version: version, ...(tag === 'monitoring' && {listeners})}]
      if (pathname === '/api/nodes') return [200, [{running: true, applications: [{name: plugin}]}]]
      if (pathname === '/api/health/checks/alarms') return scenario.alarms ?? [200, {status: 'ok'}]
      if (!pathname.startsWith('/api/connections')) return undefined
      const all = (query.has('disable_stats') ? listOpen : listReported)(sleeps.length)
      if (query.has('name')) return [200, {items: all.filter(({name}) => name === query.get('name'))}]
      if (pathname === '/api/connections') {
        counts.listings++
        return [200, all]
      }
      counts.lookups++
      const found = all.find(({name}) => decodeURIComponent(pathname).endsWith(name))
      return found ? [200, found] : [404, notFound]
    })
    return {...(await run('-s', ...line.split(' '))), sleepCount: sleeps.length, ...counts}
  }

  it.each<[string, string, Scenario]>([
    ['list_connections peer_port', '1\n', {listOpen: () => [tracked(1, 5800), tracked(2, 1883), {name: '<n.1.2.0>'}]}],
    [
      'list_connections peer_port',
      '1\n2\n',
      {listOpen: () => [tracked(1), tracked(2)], listReported: () => [reported(1)]},
    ],
    ['list_connections peer_port', '1\n', {listOpen: () => [tracked(1)], tag: 'management'}],
    ['list_connections peer_port', '1\n', {listOpen: () => [tracked(1, 5800)], version: '3.13.7'}],
    ['list_connections peer_port state', '1\trunning\n', {listOpen: () => [tracked(1, 5800)]}],
    ['list_connections state', '', {listOpen: () => [tracked(2, 1883)]}],
    ['list_mqtt_connections peer_port', '2\n', {listOpen: () => [tracked(1, 5800), tracked(2, 1883)]}],
    ['list_stomp_connections ssl', '', {listOpen: () => [tracked(1, 5800)]}],
  ])('does not delay %s if its port tells enough (%#)', async (line, stdout, scenario) => {
    expect(await runList(line, scenario)).toMatchObject({exitCode: 0, stdout, stderr: '', sleepCount: 0})
  })

  it.each([
    ['no listener has its port', 80, {}],
    ['a plugin serves AMQP 1.0 on its port', 5800, {version: '3.13.7', plugin: 'rabbitmq_amqp1_0'}],
  ])('is not taken for an AMQP client if %s', async (_, port, broker) => {
    const connection = {...tracked(1, port), protocol: 'AMQP 1.0', type: 'direct'}
    const listReported = (sleepCount: number) => (sleepCount > 0 ? [connection] : [])
    const scenario = {...broker, listOpen: () => [tracked(1, port)], listReported}
    expect(await runList('list_connections name', scenario)).toMatchObject({exitCode: 0, stdout: '', sleepCount: 1})
  })

  it.each([
    ['monitoring', 6],
    ['management', 0],
  ])('is polled alone by a %s user, who does not wait for later ones', async (tag, lookups) => {
    const result = await runList('list_connections peer_port protocol', {
      tag,
      listOpen: (sleepCount) => Array.from({length: sleepCount + 1}, (_, index) => tracked(index + 1)),
      listReported: (sleepCount) => (sleepCount < 6 ? [] : [reported(1)]),
    })
    expect(result).toMatchObject({stdout: '1\t{0,9,1}\n', stderr: '', sleepCount: 6, listings: 4, lookups})
  })

  it.each<[string, number, object]>([
    ['there is an alarm', 503, {status: 'failed', alarms: [{node: 'n', resource: 'memory'}]}],
    ['the alarms are unknown', 403, {}],
  ])('is not taken for running if %s', async (_, ...alarms) => {
    const connection = {...reported(1), ...tracked(1, 5800), state: 'blocking'}
    const listReported = (sleepCount: number) => (sleepCount > 0 ? [connection] : [])
    const scenario = {alarms, listOpen: () => [tracked(1, 5800)], listReported}
    expect(await runList('list_connections state', scenario)).toMatchObject({stdout: 'blocking\n', sleepCount: 1})
  })

  it('is no longer waited for once it is closed', async () => {
    const listOpen = (sleepCount: number) => (sleepCount < 2 ? [tracked(1)] : [])
    expect(await runList('list_connections', {listOpen})).toMatchObject({stdout: '', stderr: '', sleepCount: 2})
  })

  it('is found by its address without a wait', async () => {
    mockOverview('4.2.5')
    mockTracked(tracked(1))
    mockConnections().reply(200, [])
    expect(await findByClient(connectToMock(), '[::1]:1')).toEqual([tracked(1).name])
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
    expect(await runList('list_connections -t 2 peer_port', {listOpen: () => [tracked(1)]})).toMatchObject({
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

it('polls only a new queue for its first statistics, and then lists again', async () => {
  useFakeClock()
  const queue = {name: 'q', type: 'classic'}
  const sources = mockQueueSources([queue], [queue], [queue], [queue], [{...queue, consumers: 0, memory: 1}])
  expect(await run('-s', 'list_queues', '-p', 'orders', 'memory')).toMatchObject({stdout: '1\n'})
  expect(sources.filter((source) => source === 'statistics')).toHaveLength(2)
})

describe('list_queues with names and counts', () => {
  const running = {name: 'q', type: 'classic', state: 'running', messages: 7}
  const down = {name: 'z', type: 'classic', state: 'down'}

  it.each([
    ['a single node', 1, [running], 'q\t7\n', 1],
    ['a cluster', 2, [running], 'q\t7\nz\t\n', 2],
    ['a single node with a queue that is down', 1, [running, down], 'q\t7\nz\t\n', 2],
    ['a single node on which no queue responds', 1, [], 'z\t\n', 2],
  ])('lists the definitions only if queues may be missing: %s', async (_, nodeCount, reports, stdout, listings) => {
    let count = 0
    fakeServers.set(origin, (_method, {pathname, searchParams}) => {
      if (pathname === '/api/nodes') return [200, Array(nodeCount).fill({name: 'n', running: true})]
      if (pathname !== '/api/queues/orders') return undefined
      count++
      return [200, searchParams.has('enable_queue_totals') ? reports : [down]]
    })
    expect({...(await run('-s', 'list_queues', '-p', 'orders')), count}).toMatchObject({stdout, count: listings})
  })
})

it.each([
  ['has crashed', 500, 'down\t\t\n'],
  ['is new', 200, 'running\t0\t\n'],
])('asks a classic queue that is missing from the totals, and %s', async (_, status, stdout) => {
  const record = {name: 'q', type: 'classic', state: 'running'}
  fakeServers.set(origin, (_method, {pathname, searchParams: query}) => {
    if (pathname === '/api/queues/orders/q') return [status, record]
    if (pathname !== '/api/queues/orders') return undefined
    if (query.has('enable_queue_totals')) return [200, []]
    if (query.get('columns') === 'vhost,name') return [200, [{vhost: 'orders', name: 'q'}]]
    return [200, [query.has('disable_stats') ? record : {...record, messages: 0, consumers: 0}]]
  })
  expect(await run('-s', 'list_queues', '-p', 'orders', 'state', 'messages', 'policy')).toMatchObject({stdout})
})

it.each([
  ['was being deleted', []],
  ['still exists', [{vhost: 'orders', name: 'q'}]],
])('lists the histories if the request fails for a queue that %s', async (_, listed) => {
  const queue = {vhost: 'orders', name: 'q'} as QueueSnapshot
  management().get('/api/queues/orders/q').query(true).reply(500)
  management().get('/api/queues/orders').query(true).reply(200, listed)
  expect(await addQueueHistories(connectToMock(), [queue], new Set([queue]))).toMatchObject(listed)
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
    mockNoHiddenClients()
    if (version !== '4.3.6') mockOverview(version)
    management().get(`/api${path}`).query(true).reply(200, items)
    expect({...(await run('-s', ...line.split(' '))), settingRequests}).toMatchObject({exitCode: 0, settingRequests: 0})
  })
})
