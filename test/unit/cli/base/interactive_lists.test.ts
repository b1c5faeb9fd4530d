import {describe, expect, it} from 'vitest'
import {useConfigFile} from '../../../helpers/config_file.ts'
import {management, mockOverview, notFound} from '../../../helpers/management.ts'
import {mockNetwork, useSettledStatistics} from '../../../helpers/network.ts'
import {mockQueueSources} from '../../../helpers/queue_sources.ts'
import {withStreams} from '../../../helpers/run.ts'

mockNetwork()

const {runAs} = withStreams({stdout: {isTTY: true}})

const queues = (...found: object[]) => management().get('/api/queues/orders').query(true).reply(200, found)
const whoami = () =>
  management()
    .get('/api/whoami')
    .reply(200, {name: 'guest', tags: ['administrator']})

/** The API has these at once. Without them, rmqctl waits for a new queue. */
const known = {consumers: 0, state: 'running', exclusive: false, auto_delete: false}

useSettledStatistics()
const config = useConfigFile()

describe('a list on a terminal', () => {
  const plain = {NO_COLOR: '1'}
  const argv = ['-q', 'list_queues', '-p', 'orders', 'name', 'messages']

  it('is human-readable under the name rmqctl', async () => {
    queues({name: 'invoices', messages: 12408})
    const {stdout} = await runAs('rmqctl', plain, ...argv)
    expect(stdout).toBe('name      messages\ninvoices    12,408\n')
  })

  it('is identical to that of rabbitmqctl in compatibility mode, and with --formatter table', async () => {
    const table = 'name\tmessages\ninvoices\t12408\n'
    for (const [name, extra] of [
      ['rabbitmqctl', []],
      ['rmqctl', ['--formatter', 'table']],
    ] as const) {
      queues({name: 'invoices', messages: 12408})
      expect(await runAs(name, plain, ...argv, ...extra)).toMatchObject({stdout: table})
    }
  })

  it('reports that it is empty, but not with -q, --limit 0 or in compatibility mode', async () => {
    const list = async (name: string, ...extra: string[]) => {
      queues()
      if (name === 'rmqctl')
        management().get('/api/vhosts/orders').query({disable_stats: 'true'}).reply(200, {name: 'orders'})
      return (await runAs(name, plain, 'list_queues', '-p', 'orders', ...extra)).stdout
    }
    const banner = 'Listing queues for vhost orders ...\n'
    expect(await list('rmqctl')).toBe(`${banner}No queues in vhost orders.\n`)
    expect(await list('rmqctl', '-q')).toBe('')
    expect(await list('rmqctl', '--limit', '0')).toBe(banner)
    expect(await list('rabbitmqctl')).toBe(`Timeout: 60.0 seconds ...\n${banner}`)
  })

  it('reports that the virtual host does not exist, and suggests a similar one', async () => {
    queues()
    whoami()
    management().get('/api/vhosts/orders').query({disable_stats: 'true'}).reply(404, notFound)
    management()
      .get('/api/vhosts')
      .query({columns: 'name', disable_stats: 'true'})
      .reply(200, [{name: '/'}, {name: 'order'}])
    const {exitCode, stderr} = await runAs('rmqctl', plain, 'list_queues', '-p', 'orders')
    const message = "Virtual host 'orders' does not exist\nDid you mean 'order'?\n"
    expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: message})
  })

  it('has no borders, except with --formatter pretty_table', async () => {
    const features = management().get('/api/deprecated-features').times(2)
    features.reply(200, [{name: 'global_qos', deprecation_phase: 'removed', state: 'denied'}])
    const argv = ['-q', 'list_deprecated_features', 'name', 'deprecation_phase']
    expect((await runAs('rmqctl', plain, ...argv)).stdout).toContain('global_qos  removed')
    expect((await runAs('rmqctl', plain, ...argv, '--formatter', 'pretty_table')).stdout).toContain('│ global_qos │')
  })

  it('has no Erlang terms, even for federation links', async () => {
    const link = {
      node: 'rabbit@one',
      vhost: '/',
      type: 'exchange',
      exchange: 'prices',
      status: 'error',
      error: 'nxdomain',
      upstream: 'office',
      upstream_exchange: 'prices',
      id: '5c',
      uri: 'amqp://a',
      timestamp: '2026-11-22 9:05:07',
    }
    const list = async (tool: string) => {
      mockOverview()
      management().get('/api/federation-links').reply(200, [link])
      whoami()
      return (await runAs(tool, plain, '-q', 'federation_status')).stdout
    }
    expect(await list('rmqctl')).toMatch(/^\/ +office +error +prices +nxdomain$/m)
    expect(await list('rabbitmqctl')).toContain('exchange => <<"prices">>')
  })

  it('names the virtual host that --vhost filters by', async () => {
    management().get('/api/vhosts/orders/connections').query(true).reply(200, [])
    whoami()
    management().get('/api/vhosts/orders').query({disable_stats: 'true'}).reply(200, {name: 'orders'})
    const {stdout} = await runAs('rmqctl', plain, 'list_connections', '-p', 'orders')
    expect(stdout).toBe('Listing connections ...\nNo connections in vhost orders.\n')
  })

  it('keeps a requested empty column, even if the terminal is narrow', async () => {
    const all = [{name: 'invoices.of.the.last.year.and.the.year.before', policy: 'short-lived-messages', ...known}]
    const {runAs} = withStreams({stdout: {isTTY: true, columns: 45}})
    mockQueueSources(all, all)
    const columns = ['name', 'policy', 'head_message_timestamp']
    const {stdout} = await runAs('rmqctl', plain, '-q', 'list_queues', '-p', 'orders', ...columns)
    expect(stdout).toMatch(/ head_message_\n.* timestamp\n.* -\n$/)
  })

  it('breaks a long heading and omits empty arguments, so that each binding has one line', async () => {
    const bindings = ['eu', 'us'].map((region) => ({
      source: 'orders.domain-events',
      destination: `orders.fulfilment.${region}.invoices.retry-queue`,
      destination_type: 'queue',
      routing_key: `order.${region}.#`,
      arguments: {},
    }))
    management().get('/api/bindings/orders').query(true).reply(200, bindings)
    const {runAs} = withStreams({stdout: {isTTY: true, columns: 80}})
    expect((await runAs('rmqctl', plain, '-q', 'list_bindings', '-p', 'orders')).stdout).toMatchInlineSnapshot(`
      "                                                       destination_
      source_name           destination_name                 kind          routing_key
      orders.domain-events  orders.ful~eu.invoice~try-queue  queue         order.eu.#
      orders.domain-events  orders.ful~us.invoice~try-queue  queue         order.us.#
      "
    `)
  })

  it('names the profile that was chosen', async () => {
    config.write('[prod]\nurl = "http://localhost:15672"\n[default]\nurl = "http://localhost:15672"\n')
    const list = async (profile: string) => {
      management()
        .get('/api/vhosts')
        .query(true)
        .reply(200, [{name: '/'}])
      const env = {...plain, RMQCTL_CONFIG: config.file, RMQCTL_PROFILE: profile}
      return (await runAs('rmqctl', env, 'list_vhosts')).stdout
    }
    expect(await list('prod')).toBe('Listing vhosts on prod ...\nname\n/\n')
    expect(await list('default')).toBe('Listing vhosts ...\nname\n/\n')
  })

  it('reports that other virtual hosts have rows', async () => {
    const api = management()
    api.get('/api/queues/%2F').query(true).reply(200, [])
    api
      .get('/api/vhosts')
      .query(true)
      .reply(200, [{name: '/'}, {name: 'orders'}])
    queues({name: 'invoices', messages: 1, ...known})
    whoami()
    const {stdout} = await runAs('rmqctl', plain, 'list_queues')
    expect(stdout).toContain('No queues in vhost /. To include other virtual hosts, add --all-vhosts.\n')
  })

  it('reports that the user has no permissions', async () => {
    const api = management()
    api.get('/api/connections').query(true).reply(200, [])
    api.get('/api/whoami').reply(200, {name: 'watcher', tags: ['monitoring']})
    api.get('/api/exchanges').query(true).reply(200, [])
    const {stdout} = await runAs('rmqctl', plain, 'list_connections')
    expect(stdout).toContain(
      "No connections. User 'watcher' has no permissions in any virtual host. An administrator can grant them with set_permissions.\n",
    )
  })

  it('shows the clients of channels and consumers instead of pids', async () => {
    const connection = '10.0.0.5:50123 -> 10.0.0.1:5672'
    const api = management()
    api
      .get(/^\/api\/(vhosts\/orders\/)?connections/)
      .query(true)
      .times(2)
      .reply(200, [{name: connection, user_provided_name: 'billing'}])
    api
      .get('/api/channels')
      .query(true)
      .reply(200, [{name: `${connection} (1)`, node: 'a', user: 'guest', connection_details: {name: connection}}])
    api
      .get('/api/consumers/orders')
      .query(true)
      .reply(200, [{queue: {name: 'q'}, consumer_tag: 't', channel_details: {connection_name: connection}}])
    queues({name: 'q', type: 'classic', ...known})
    const channels = await runAs('rmqctl', plain, '-q', 'list_channels')
    expect(channels).toMatchObject({stderr: '', stdout: expect.stringMatching(/10\.0\.0\.5:50123.* billing/)})
    const consumers = await runAs('rmqctl', plain, '-q', 'list_consumers', '-p', 'orders')
    expect(consumers).toMatchObject({stderr: '', stdout: expect.stringMatching(/10\.0\.0\.5:50123.* billing/)})
  })

  it("truncates the tag of a consumer before its client's name", async () => {
    const connection = '10.0.0.5:50123 -> 10.0.0.1:5672'
    const consumer = {queue: {name: 'invoices'}, consumer_tag: 'amq.ctag-ed1mL1uO7QsFTcVAPIPbog', active: true}
    const api = management()
    api
      .get('/api/vhosts/orders/connections')
      .query(true)
      .reply(200, [{name: connection, user_provided_name: 'billing-worker-eu-west-1'}])
    api
      .get('/api/consumers/orders')
      .query(true)
      .reply(200, [{...consumer, channel_details: {connection_name: connection}}])
    queues({name: 'invoices', type: 'classic', ...known})
    const {runAs} = withStreams({stdout: {isTTY: true, columns: 80}})
    const {stdout} = await runAs('rmqctl', plain, '-q', 'list_consumers', '-p', 'orders')
    expect(stdout).toMatch(/^invoices +amq\.ctag\S*~\S+ +true +10\.0\.0\.5:50123 +billing-worker-eu-west-1$/m)
  })

  it('rounds fractions', async () => {
    const all = [{name: 'a', type: 'classic', consumer_utilisation: 0.9999999999208977, ...known}]
    mockQueueSources(all, all)
    const {stdout} = await runAs('rmqctl', plain, '-q', 'list_queues', '-p', 'orders', 'consumer_utilisation')
    expect(stdout).toBe('consumer_utilisation\n                   1\n')
  })
})

describe('option aliases from other tools', () => {
  const vhosts = () =>
    management()
      .get('/api/vhosts')
      .query(true)
      .reply(200, [{name: 'orders'}])

  it('work under the name rmqctl, and are unknown in compatibility mode', async () => {
    const {stdout: help} = await runAs('rmqctl', {}, 'list_vhosts', '--help')
    expect((await runAs('rmqctl', {}, 'list_vhosts', '-h')).stdout).toBe(help)
    for (const format of [['-o', 'json'], ['-o=json'], ['--json']]) {
      vhosts()
      expect((await runAs('rmqctl', {}, 'list_vhosts', ...format)).stdout).toBe('[\n{"name":"orders"}\n]\n')
    }
    vhosts()
    management()
      .get('/api/queues')
      .query(true)
      .reply(200, [{vhost: 'orders', name: 'q', messages: 1, ...known}])
    expect((await runAs('rmqctl', {}, '-q', 'list_queues', '-A', '--formatter', 'table')).stdout).toBe(
      'vhost\tname\tmessages\norders\tq\t1\n',
    )
    expect((await runAs('rmqctl', {}, 'declare_exchange', '-A', 'q')).stderr).toContain('unknown option -A')
    for (const option of ['-h', '-A', '--json'])
      expect((await runAs('rabbitmqctl', {}, 'list_vhosts', option)).exitCode).toBe(64)
  })

  it('keep the meaning that a command gives them', async () => {
    const {stderr} = await runAs('rmqctl', {}, 'enable_feature_flag', '-o', 'all')
    expect(stderr).toContain('`--opt-in` (aliased as `--experimental`) flag is not allowed')
  })

  it('are explained if rmqctl gives them another meaning', async () => {
    const {exitCode, stderr} = await runAs('rmqctl', {}, 'get_messages', '-n', '5', 'invoices')
    expect({exitCode, stderr}).toEqual({
      exitCode: 64,
      stderr: expect.stringContaining('-n selects a node: for a number, use --count 5'),
    })
  })

  it('include --watch without a number', async () => {
    const {exitCode} = await runAs('rmqctl', {}, '--dry-run', 'list_queues', '--watch', 'name', 'messages')
    expect(exitCode).toBe(0)
    expect((await runAs('rmqctl', {}, '--dry-run', 'list_queues', '--watch', '0')).exitCode).toBe(64)
  })
})

describe('the sentence for an empty list', () => {
  it.each([
    ['list_policies --all-vhosts', 'No policies in any virtual host.'],
    ['list_policies -p orders --match a', 'No matching policies in vhost "orders".'],
    ['list_bindings -p orders', 'No bindings in vhost orders.'],
    ['list_user_permissions guest -p orders', 'No permissions for user "guest" in vhost orders.'],
    ['list_vhost_limits --global', 'No limits for any vhost.'],
    ['shovel_status', 'Nothing to list.'],
  ])('of %s is: %s', async (line, sentence) => {
    const responses: Record<string, object> = {
      '/api/overview': {node: 'rabbit@one', rabbitmq_version: '4.2.5'},
      '/api/whoami': {name: 'guest', tags: ['administrator']},
    }
    management()
      .persist()
      .get(/./)
      .reply(200, ({url}: Request) => responses[new URL(url).pathname] ?? [])
    expect((await runAs('rmqctl', {NO_COLOR: '1'}, ...line.split(' '))).stdout).toContain(`\n${sentence}`)
  })
})
