import {describe, expect, it} from 'vitest'
import {useFakeClock} from '../../helpers/clock.ts'

import {mockClusters, runMigrate} from '../../helpers/migration.ts'
import {run} from '../../helpers/run.ts'

describe('migrate plan', () => {
  it('shows what can and cannot be migrated', async () => {
    useFakeClock()
    const queue = {vhost: '/', type: 'classic', durable: true, auto_delete: false, arguments: {}}
    mockClusters({
      blue: {
        '/api/vhosts': [{name: '/'}],
        '/api/queues/%2F': [
          {...queue, name: 'jobs'},
          {...queue, name: 'brief', auto_delete: true},
        ],
        '/api/exchanges/%2F': [{name: 'later', type: 'x-delayed-message', durable: true, arguments: {}}],
      },
      green: {'/api/vhosts': [{name: '/'}]},
    })
    const {exitCode, stdout, stderr} = await runMigrate('plan')
    expect({exitCode, changes: stdout.match(/^ {2}[-+~±].*/gm)}).toEqual({
      exitCode: 0,
      changes: [expect.stringMatching(/\+ queue +jobs +classic/)],
    })
    expect(stderr).toContain('queue "brief" must be declared by its clients, because it is auto-delete')
    expect(stderr).toContain(
      'exchange "later" cannot be created: the new cluster has no exchange type "x-delayed-message"',
    )
  })

  it.each([
    ['4.3.1', 0, /^(?!.*needs the exchange)/s],
    ['4.3.2', 65, /topic permission "app on gone" needs the exchange "gone"/],
  ])('exits on %s with %i for a topic permission without its exchange', async (version, exitCode, reason) => {
    const app = {name: 'app', tags: [], password_hash: '', hashing_algorithm: 'rabbit_password_hashing_sha256'}
    const restriction = {vhost: '/', user: 'app', exchange: 'gone', write: '^a', read: '^a'}
    const common = {'/api/vhosts': [{name: '/'}], '/api/users': [app], '/api/users/app': app}
    const overview = {cluster_name: 'green', rabbitmq_version: version, node: 'rabbit@green', exchange_types: []}
    mockClusters({
      blue: {...common, '/api/vhosts/%2F/topic-permissions': [restriction]},
      green: {...common, '/api/overview': overview},
    })
    expect(await runMigrate('plan')).toMatchObject({exitCode, stderr: expect.stringMatching(reason)})
  })

  const sameCluster = {
    '/api/global-parameters': [{name: 'internal_cluster_id', value: 'x'}],
    '/api/nodes': [{name: 'rabbit@one', running: true, os_pid: '1', uptime: 5000}],
  }
  const monitor = {'/api/whoami': {name: 'guest', tags: ['monitoring']}}

  it.each([
    ['a missing plugin', {}, {'/api/extensions': []}, 69, /on the new cluster, .* enable rabbitmq_shovel_management/],
    ['a missing tag', monitor, {}, 77, /on http:\/\/blue:15672, user 'guest' needs the administrator tag/],
    ['the same cluster on both sides', sameCluster, sameCluster, 64, /is the new cluster itself/],
  ])('refuses %s, as migrate start does', async (_, blue, green, exitCode, reason) => {
    mockClusters({blue, green})
    for (const step of ['plan', 'start'])
      expect(await runMigrate(step)).toMatchObject({exitCode, stderr: expect.stringMatching(reason)})
  })

  it('names streams, and queues that refuse messages', async () => {
    useFakeClock()
    const queue = {vhost: '/', type: 'classic', durable: true, auto_delete: false, arguments: {}}
    const queues = [
      {...queue, name: 'plain'},
      {...queue, name: 'log', type: 'stream'},
      {...queue, name: 'strict', arguments: {'x-max-length': 5, 'x-overflow': 'reject-publish'}},
    ]
    mockClusters({
      blue: {'/api/vhosts': [{name: '/'}], '/api/queues/%2F': queues},
      green: {'/api/vhosts': [{name: '/'}]},
    })
    expect((await runMigrate('plan')).stderr.match(/^Note: .*/gm)).toEqual([
      'Note: queue "log" is a stream: its messages stay on the old cluster.',
      expect.stringContaining('queue "strict" rejects publishes when it is full'),
    ])
  })

  it('names the messages that no shovel can move', async () => {
    const listeners = [
      {node: 'n', protocol: 'amqp', port: 5672},
      {node: 'n', protocol: 'http/web-mqtt', port: 15675},
    ]
    mockClusters({
      blue: {
        '/api/overview': {cluster_name: 'blue', rabbitmq_version: '3.13.7', node: 'n', exchange_types: [], listeners},
        '/api/vhosts': [{name: '/'}],
        '/api/exchanges/%2F': [{name: 'later', type: 'x-delayed-message', durable: true, arguments: {}}],
      },
      green: {'/api/vhosts': [{name: '/'}], '/api/config/effective': '[{rabbit,[{max_message_size,1000}]}]'},
    })
    const {stderr} = await runMigrate('plan')
    expect(stderr).toContain('its delayed messages stay on the old cluster')
    expect(stderr).toContain('retained MQTT messages stay on the old cluster')
    expect(stderr).toMatch(/rejects messages above 1000 bytes, .* raise max_message_size to the 128 MiB/)
  })

  it('names the virtual hosts that have AMQP 1.0 clients', async () => {
    const connections = [
      {vhost: '/', protocol: 'AMQP 1-0'},
      {vhost: 'other', protocol: 'AMQP 0-9-1'},
    ]
    mockClusters({blue: {'/api/vhosts': [{name: '/'}], '/api/connections': connections}, green: {}})
    const {stderr} = await runMigrate('plan')
    expect(stderr.match(/vhost \S+ has AMQP 1.0 clients/g)).toEqual(["vhost '/' has AMQP 1.0 clients"])
  })

  it('needs --ignore-clients to drop an argument of a queue that has consumers', async () => {
    const queue = {vhost: '/', name: 'jobs', type: 'classic', durable: true, auto_delete: false, messages: 0}
    mockClusters({
      blue: {
        '/api/vhosts': [{name: '/'}],
        '/api/queues/%2F': [{...queue, arguments: {'x-max-priority': 5}}],
        '/api/consumers/%2F': [{queue: {name: 'jobs'}, channel_details: {user: 'web', connection_name: 'c'}}],
        '/api/connections': [{name: 'c', user: 'web', vhost: '/', user_provided_name: 'shop'}],
      },
      green: {'/api/vhosts': [{name: '/'}]},
    })
    const {stdout} = await runMigrate('plan', '--queue-type', 'quorum')
    expect(stdout).toMatch(/max-priority changes from 5 to none; quorum queues have two priorities/)
    expect(stdout).toMatch(
      /Risk of breaking clients:\n +declarations with x-max-priority fail with 406.* shop.*\n +queue jobs/,
    )
    expect(await runMigrate('start', '--queue-type', 'quorum', '--create-user')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('the plan needs --ignore-clients'),
    })
  })

  it('reports that a virtual host of the new cluster has another default type than clients rely on', async () => {
    const queue = {vhost: '/', name: 'jobs', type: 'quorum', durable: true, auto_delete: false, arguments: {}}
    mockClusters({
      blue: {'/api/vhosts': [{name: '/', default_queue_type: 'quorum'}], '/api/queues/%2F': [{...queue, messages: 0}]},
      green: {'/api/vhosts': [{name: '/', default_queue_type: 'classic'}]},
    })
    expect((await runMigrate('plan')).stdout).toContain('declarations without x-queue-type: quorum fail with 406')
  })

  it.each([
    ['--queue-type', [{name: '/'}], ['--queue-type', 'quorum'], 'vhost /'],
    ['a new virtual host', [], ['--queue-type', 'quorum'], 'vhost /'],
    ['the default of the new cluster', [{name: '/', default_queue_type: 'quorum'}], [], 'queue jobs'],
    ['nothing', [{name: '/'}], [], undefined],
  ])('reports whether %s turns future delay queues into quorum queues', async (_, vhosts, args, subject) => {
    const queue = {vhost: '/', name: 'jobs', type: 'classic', durable: true, auto_delete: false, arguments: {}}
    mockClusters({
      blue: {
        '/api/vhosts': [{name: '/'}],
        '/api/queues/%2F': [{...queue, messages: 0}],
        '/api/exchanges/%2F': [{name: 'delays', type: 'direct', durable: true, arguments: {}}],
      },
      green: {'/api/vhosts': vhosts},
    })
    const {exitCode, stdout} = await runMigrate('plan', ...args)
    expect(exitCode).toBe(0)
    expect(/Risk of breaking clients:\n.*exchange "delays".*\n +(.*)/.exec(stdout)?.[1]).toBe(subject)
  })

  it.each([
    ['quorum', [], true],
    ['quorum', ['--queue-type', 'quorum'], false],
    ['classic', [], false],
  ])('keeps a new virtual host from inheriting the default queue type %s, with %j: %s', async (type, args, isKept) => {
    const overview = {
      cluster_name: 'green',
      node: 'rabbit@green',
      rabbitmq_version: '4.2.5',
      exchange_types: [],
      default_queue_type: type,
    }
    mockClusters({blue: {'/api/vhosts': [{name: '/'}]}, green: {'/api/vhosts': [], '/api/overview': overview}})
    const {exitCode, stderr} = await runMigrate('plan', ...args)
    expect([exitCode, stderr.includes('keeps classic as its default queue type')], stderr).toEqual([0, isKept])
  })

  it('changes nothing that the new cluster has already', async () => {
    const queue = {vhost: '/', type: 'classic', durable: true, auto_delete: false, messages: 5, consumers: 0}
    const policy = {vhost: '/', name: 'limit', pattern: '.*', 'apply-to': 'queues', priority: 0}
    const withLimit = (limit: number) => ({
      '/api/vhosts': [{name: '/'}],
      '/api/exchanges/%2F/amq.default': {name: ''},
      '/api/queues/%2F': [{...queue, name: 'jobs', arguments: {'x-max-length': limit}}],
      '/api/policies/%2F': [{...policy, definition: {'max-length': limit}}],
      '/api/policies': [{...policy, definition: {'max-length': limit}}],
    })
    mockClusters({blue: withLimit(1), green: withLimit(1000)})
    const {exitCode, stdout, stderr} = await runMigrate('plan')
    expect({exitCode, changes: stdout.match(/^ {2}[-+~±].*/gm)}).toEqual({exitCode: 0, changes: null})
    expect(stderr).toContain('queue "jobs" differs in arguments.x-max-length on the new cluster, and is left unchanged')
    expect(stderr).toContain(
      'policy "limit" differs in definition.max-length on the new cluster, and is left unchanged',
    )
  })

  it('shows who uses which queue on the old cluster', async () => {
    const connection = (name: string, application: string) => ({
      name,
      type: 'network',
      vhost: '/',
      user: 'web',
      peer_host: '10.0.0.1',
      user_provided_name: application,
    })
    const consumer = (name: string, vhost: string) => ({
      queue: {name, vhost},
      channel_details: {connection_name: '10.0.0.1:5 -> 10.0.0.9:5672'},
    })
    mockClusters({
      blue: {
        '/api/vhosts': [{name: '/'}],
        '/api/connections': [
          connection('10.0.0.1:5 -> 10.0.0.9:5672', 'shop'),
          connection('10.0.0.1:6 -> 10.0.0.9:5672', 'feed'),
        ],
        '/api/consumers': [consumer('ä "b"', '/'), consumer('jobs', '/'), consumer('jobs', '/')],
      },
      green: {'/api/vhosts': [{name: '/'}]},
    })
    const {exitCode, stderr} = await runMigrate('plan')
    expect({exitCode, clients: stderr.match(/^On .*/gm)}).toEqual({
      exitCode: 0,
      clients: [
        'On http://blue:15672, shop (user web, 10.0.0.1:5) consumes from queues "ä \\"b\\"", "jobs".',
        'On http://blue:15672, feed (user web, 10.0.0.1:6) is connected, but the broker attributes no consumer to it.',
      ],
    })
  })

  it('names the applications that the version of the new cluster breaks, as check_upgrade does', async () => {
    const connection = {name: 'c', type: 'network', protocol: 'AMQP 0-9-1', vhost: '/', user: 'web', frame_max: 4096}
    mockClusters({
      blue: {'/api/vhosts': [{name: '/'}], '/api/connections': [{...connection, user_provided_name: 'shop'}]},
      green: {'/api/overview': {cluster_name: 'green', rabbitmq_version: '4.2.5', node: 'n', exchange_types: []}},
    })
    expect(await runMigrate('plan')).toMatchObject({
      exitCode: 0,
      stderr: expect.stringMatching(/On RabbitMQ 4\.2\.5:\n.*frame_max below 8192 bytes.*shop/s),
    })
  })

  it('requires the old cluster', async () => {
    expect(await run('migrate', 'plan')).toMatchObject({exitCode: 64, stderr: expect.stringContaining('--from')})
  })
})

describe('migrate plan after an interrupted replacement', () => {
  it('does not finish it: the mocks accept no such write', async () => {
    const journal = {name: 'rmqctl-replacing-1', value: {vhost: '/', items: [], blockedUsers: []}}
    const vhosts = {'/api/vhosts': [{name: '/'}]}
    mockClusters({blue: vhosts, green: {...vhosts, '/api/global-parameters': [journal]}})
    expect(await runMigrate('plan')).toMatchObject({exitCode: 0})
  })
})
