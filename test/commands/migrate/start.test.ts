import nock from 'nock'
import {describe, expect, it} from 'vitest'

import {useFakeClock} from '../../helpers/clock.ts'
import {
  createMigrationShovel,
  mockClusters,
  recordWrites,
  runMigrate,
  toShovelUsername,
} from '../../helpers/migration.ts'

describe('migrate start', () => {
  it.each([
    [[], [], 2],
    [['--allow-data-loss'], [], 0],
    [[], [createMigrationShovel('a', 'old')], 0],
  ])('with an AMQP 1.0 client and %j, refuses only to connect a new virtual host', async (flags, links, exitCode) => {
    const common = {'/api/vhosts': [{name: '/'}]}
    mockClusters({
      blue: {...common, '/api/connections': [{name: 'one', vhost: '/', protocol: 'AMQP 1-0'}]},
      green: {...common, '/api/parameters': links},
    })
    const outcome = await runMigrate('start', '--dry-run', ...flags)
    expect(outcome).toMatchObject({exitCode, stderr: expect.stringContaining("vhost '/' has AMQP 1.0 clients")})
  })

  it('connects the queues that both clusters have, and restarts no shovel that is up to date', async () => {
    const queues = ['a', 'b'].map((name) => ({
      vhost: '/',
      name,
      type: 'classic',
      durable: true,
      arguments: {},
      messages: 0,
    }))
    const bound = {'/api/bindings/%2F/e/a.rmqctl/q/a': [{routing_key: '', properties_key: '~'}]}
    const common = {...bound, '/api/vhosts': [{name: '/'}], '/api/queues/%2F': queues}
    const shovels = ['a', 'b'].map((name) => ({
      vhost: '/',
      name: `rmqctl-migrate-${name}`,
      state: 'running',
      node: 'n',
    }))
    // Only the serving node is known to be reachable at the API host.
    const listeners = [
      {node: 'rabbit@other', protocol: 'amqp', port: 5672},
      {node: 'rabbit@blue', protocol: 'amqp', port: 5673},
    ]
    mockClusters({
      blue: {...common, '/api/overview': {node: 'rabbit@blue', rabbitmq_version: '4.0.5', listeners}},
      green: {...common, '/api/parameters': [createMigrationShovel('a', 'new')], '/api/shovels': shovels},
    })
    const sent: Record<string, {name: string; value: object}[]>[] = []
    for (const name of ['blue', 'green'])
      nock(`http://${name}:15672`)
        .persist()
        .post('/api/definitions', (body) => sent.push(body) > 0)
        .reply(204, '', {vary: 'origin'})
    const {exitCode, stdout, stderr} = await runMigrate('start', '--no-create-user')
    expect(stderr).not.toContain('b.rmqctl')
    expect({exitCode, last: stdout.split('\n').at(-2)}).toEqual({
      exitCode: 0,
      last: '2 queues are connected. Messages published on the new cluster are forwarded to http://blue:15672.',
    })
    // An exchange is deleted with its queue, so that each run creates what is missing.
    expect(sent.flatMap(({exchanges = []}) => exchanges.map(({name}) => name)).sort()).toEqual(
      ['a.rmqctl', 'b.rmqctl', 'rmqctl-migrate-marker'].flatMap((name) => [name, name]),
    )
    expect(sent.flatMap(({parameters = []}) => parameters)).toMatchObject([
      {name: 'rmqctl-migrate-b', value: {'src-uri': 'amqp:///%2F', 'dest-uri': 'amqp://guest:s3cret@blue:5673/%2F'}},
    ])
    // With any other mode, the shovel loses the messages that the other cluster does not confirm.
    expect(sent.flatMap(({parameters = []}) => parameters)).toMatchObject([{value: {'ack-mode': 'on-confirm'}}])
  })

  it.each([
    ['the serving node', 'blue'],
    ['another node if the serving one is drained', 'other'],
  ])('connects to %s as a user that may write only to lasting exchanges', async (_, host) => {
    const queue = {vhost: '/', name: 'a', type: 'classic', durable: true, arguments: {}, messages: 0}
    const bound = {'/api/bindings/%2F/e/a.rmqctl/q/a': [{routing_key: '', properties_key: '~'}]}
    const common = {...bound, '/api/vhosts': [{name: '/'}], '/api/queues/%2F': [queue]}
    const listeners = [{node: `rabbit@${host}`, protocol: 'amqp', port: 5672}]
    mockClusters({
      blue: {...common, '/api/overview': {node: 'rabbit@blue', rabbitmq_version: '4.0.5', listeners}},
      green: common,
    })
    const imports: {parameters?: {value: Record<string, string>}[]}[] = []
    for (const name of ['blue', 'green'])
      nock(`http://${name}:15672`)
        .persist()
        .post('/api/definitions', (body) => imports.push(body) > 0)
        .reply(204, '', {vary: 'origin'})
    nock('http://blue:15672')
      .defaultReplyHeaders({vary: 'origin'})
      .put(/^\/api\/users\/rmqctl-migrate/, ({tags}) => String(tags) === 'impersonator')
      .reply(201)
      .put(/^\/api\/permissions\/%2F\/rmqctl-migrate/, {configure: '^$', write: '\\.rmqctl$', read: '.*'})
      .reply(201)
    expect(await runMigrate('start')).toMatchObject({exitCode: 0})
    const [shovel] = imports.flatMap(({parameters = []}) => parameters)
    expect(shovel?.value['dest-uri']).toMatch(new RegExp(`^amqp://rmqctl-migrate[^:]*:[0-9a-f]{48}@${host}:5672/%2F$`))
  })

  const celery = {vhost: '/', name: 'celery', type: 'classic', durable: true, arguments: {}, messages: 0}
  it.each([
    ['messages', {'/api/queues/%2F': [{...celery, messages: 1}]}],
    ['consumers', {'/api/consumers/%2F': [{queue: {name: 'celery'}, channel_details: {user: 'web'}}]}],
  ])('leaves a queue alone that has %s on the new cluster', async (_, used) => {
    const common = {'/api/vhosts': [{name: '/'}], '/api/queues/%2F': [celery]}
    mockClusters({blue: common, green: {...common, ...used}})
    expect(await runMigrate('start')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining("'celery' in vhost '/' is in use on the new cluster, so it was not connected"),
    })
  })

  it('does not connect a queue that is down on the old cluster', async () => {
    const queue = {vhost: '/', name: 'orders', type: 'classic', durable: true, arguments: {}}
    const listing = (extra: object) => ({
      '/api/vhosts': [{name: '/'}],
      '/api/users/guest/permissions': [{vhost: '/', configure: '.*', write: '.*', read: '.*'}],
      '/api/queues': [{...queue, ...extra}],
      '/api/queues/%2F': [{...queue, ...extra}],
    })
    mockClusters({blue: listing({state: 'down', node: 'rabbit@two'}), green: listing({messages: 0})})
    expect(await runMigrate('start')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringMatching(/'orders' in vhost '\/' was not connected: .* is down on node rabbit@two/),
    })
  })

  it.each([
    ['amqps://guest:s3cret@blue:5671/%2F', 'amqp'],
    ['amqps://guest:s3cret@blue:5671/%2F?verify=verify_peer', 'amqp/ssl'],
  ])('does not replace %s with the address of an %s listener', async (uri, protocol) => {
    useFakeClock()
    const shovel = createMigrationShovel('a', 'old')
    shovel.value['dest-uri'] = uri
    const listeners = [{node: 'rabbit@blue', protocol, port: 5671}]
    mockClusters({
      blue: {'/api/overview': {node: 'rabbit@blue', rabbitmq_version: '4.0.5', listeners}},
      green: {'/api/parameters': [shovel]},
    })
    expect(await runMigrate('start')).toMatchObject({exitCode: 2, stderr: expect.stringContaining('add --from-amqp')})
  })

  const withQueues = (...queues: object[]) => ({
    '/api/vhosts': [{name: '/'}],
    '/api/queues': queues,
    '/api/queues/%2F': queues,
  })
  const delay = {...celery, arguments: {'x-message-ttl': 1000, 'x-expires': 5000, 'x-dead-letter-exchange': ''}}
  const short = {
    vhost: '/',
    name: 'short',
    pattern: '^other',
    'apply-to': 'queues',
    priority: 0,
    definition: {'max-length': 1},
  }

  it.each([
    ['it is an expiring delay queue', withQueues(delay), withQueues(delay), []],
    ['When it is running', withQueues(celery), withQueues({...celery, state: 'down'}), []],
    [
      'lacks permissions',
      {...withQueues(celery), '/api/permissions/%2F/guest': undefined, '/api/users': [{name: 'guest', tags: []}]},
      withQueues(celery),
      ['--no-create-user'],
    ],
    [
      '--allow-data-loss',
      withQueues(celery, {...celery, name: 'other', messages: 5}),
      {...withQueues(celery), '/api/operator-policies/%2F': [short]},
      [],
    ],
  ])('writes nothing if it reports: %s', async (reason, blue, green, flags) => {
    mockClusters({blue, green})
    const writes = recordWrites()
    expect((await runMigrate('start', ...flags)).stderr).toContain(reason)
    expect([...writes.keys()]).toEqual([])
  })

  it.each([
    ['celery.rmqctl', true],
    ['events', false],
  ])('checks permissions for the lasting exchange that it uses beside an exchange %s', async (name, isDenied) => {
    const grant = {vhost: '/', user: 'guest', configure: '.*', read: '.*', write: '^celery(.rmqctl)?$'}
    const blue = {
      ...withQueues(celery),
      '/api/exchanges/%2F': [{name, type: 'direct', durable: true, arguments: {}}],
      '/api/users': [
        {name: 'guest', tags: [], password_hash: '', hashing_algorithm: 'rabbit_password_hashing_sha256', limits: {}},
      ],
      '/api/permissions': [grant],
      '/api/permissions/%2F/guest': grant,
      '/api/vhosts/%2F/permissions': [grant],
    }
    mockClusters({blue, green: blue})
    const plan = await runMigrate('plan')
    expect(/not write to 'celery\.\w{16}\.rmqctl'/.test(plan.stderr), plan.stderr).toBe(isDenied)
    const start = await runMigrate('start', '--no-create-user', '--dry-run')
    expect(start.exitCode, start.stderr).toBe(isDenied ? 77 : 0)
  })

  it.each([
    ['^celery', 0],
    ['rmqctl', 77],
  ])('with --no-create-user and the read permission %s on the old cluster, exits with %i', async (read, exitCode) => {
    const grant = {vhost: '/', user: 'guest', configure: '.*', write: '.*', read}
    const blue = {
      // An exclusive queue gets no shovel, and so needs no permission.
      ...withQueues(celery, {...celery, name: 'replies', exclusive: true}),
      '/api/users': [
        {name: 'guest', tags: [], password_hash: '', hashing_algorithm: 'rabbit_password_hashing_sha256', limits: {}},
      ],
      '/api/permissions': [grant],
      '/api/permissions/%2F/guest': grant,
      '/api/vhosts/%2F/permissions': [grant],
    }
    mockClusters({blue, green: blue})
    const start = await runMigrate('start', '--no-create-user', '--dry-run')
    expect(start.exitCode, start.stderr).toBe(exitCode)
    expect(start.stderr.includes('--no-create-user')).toBe(exitCode !== 0)
  })

  it.each([
    ['keeps the connection limit of a user on the new cluster', {'max-connections': 5}, [], false],
    ['sets no limit for a user who has permissions on the new cluster', {}, [{user: 'app', vhost: 'other'}], false],
    ['sets the limit of a user whose copying was interrupted', {}, [], true],
  ])('%s', async (_, newLimits, grants, isSet) => {
    const withLimits = (limits: object) => ({
      '/api/users': [
        {
          name: 'app',
          password_hash: btoa('same'.repeat(9)),
          hashing_algorithm: 'rabbit_password_hashing_sha256',
          tags: [],
          limits,
        },
      ],
      '/api/user-limits/app': [{user: 'app', value: limits}],
      '/api/user-limits': [{user: 'app', value: limits}],
    })
    const oldLimits = {'max-connections': 0}
    const liveLimits = {...newLimits}
    mockClusters({
      blue: withLimits(oldLimits),
      green: {...withLimits(liveLimits), '/api/users/app/permissions': grants},
    })
    const put = 'green PUT /user-limits/app/max-connections'
    const writes = recordWrites((request) => {
      if (request === put) Object.assign(liveLimits, oldLimits)
      return undefined
    })
    const {exitCode, stderr} = await runMigrate('start')
    expect([exitCode, [...writes.keys()]]).toEqual([0, isSet ? [put] : []])
    expect(stderr.includes('is left unchanged')).toBe(!isSet)
  })

  it('does not switch a queue back that is switched while the definitions are copied', async () => {
    const shovels = [createMigrationShovel('a', 'old')]
    const common = {
      ...withQueues({...celery, name: 'a'}),
      '/api/bindings/%2F/e/a.rmqctl/q/a': [{routing_key: '', properties_key: '~'}],
    }
    mockClusters({
      blue: common,
      green: {
        ...common,
        '/api/parameters': shovels,
        '/api/shovels': [{vhost: '/', name: 'rmqctl-migrate-a', state: 'running', node: 'n'}],
      },
    })
    const writes = recordWrites(
      (request) => void (request.startsWith('green GET /queues') && shovels.fill(createMigrationShovel('a', 'new'))),
    )
    await runMigrate('start')
    expect(writes.get('green POST /definitions')).toMatchObject({parameters: [{value: {'dest-uri': 'amqp:///%2F'}}]})
  })

  it.each(['mq1:5672', 'amqp:///', 'amqp://mq1:port'])('exits with 64 for --from-amqp %s', async (url) => {
    expect(await runMigrate('start', '--from-amqp', url)).toMatchObject({exitCode: 64})
  })

  it('does not connect a queue that would drop requeued messages at its delivery limit', async () => {
    const queue = {...celery, type: 'quorum', arguments: {'x-delivery-limit': 5}}
    const common = {'/api/vhosts': [{name: '/'}], '/api/queues/%2F': [queue]}
    mockClusters({blue: common, green: common})
    expect(await runMigrate('start')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('at delivery-limit 5'),
    })
  })

  it.each([
    ['is not migrating', {'/api/exchanges': []}],
    [
      'is migrating elsewhere',
      {
        '/api/users': [{name: toShovelUsername('/', 2)}],
      },
    ],
  ])('refuses a third cluster that %s', async (_, blue) => {
    const shovel = createMigrationShovel('a', 'new')
    shovel.value['src-uri'] = `amqp://${toShovelUsername('/', 1)}:s3cret@old:5672/%2F`
    mockClusters({blue: {...blue, '/api/vhosts': [{name: '/'}]}, green: {'/api/parameters': [shovel]}})
    for (const argv of [['start'], ['switch', '--all'], ['status'], ['finish']])
      expect([argv, await runMigrate(...argv)]).toMatchObject([
        argv,
        {exitCode: 64, stderr: expect.stringContaining('linked to old:5672, not to http://blue:15672')},
      ])
  })

  it.each(['x', {set: 'by a policymaker'}])(
    'refuses to connect a cluster with itself if its ID is %j',
    async (value) => {
      const same = {
        '/api/global-parameters': [{name: 'internal_cluster_id', value}],
        '/api/nodes': [{name: 'rabbit@one', running: true, os_pid: '1', uptime: 5000}],
      }
      mockClusters({blue: same, green: same})
      expect(await runMigrate('start')).toMatchObject({
        exitCode: 64,
        stderr: expect.stringContaining('http://blue:15672 is the new cluster itself'),
      })
    },
  )
})

describe('migrate start after an interrupted replacement on the new cluster', () => {
  const definition = {durable: true, auto_delete: false, arguments: {}}
  const items = [{kind: 'queue', vhost: '/', name: 'a', from: definition, to: definition}]

  it.each([
    ['cannot be verified', {}],
    ['has an unknown format', {shovels: []}],
  ])('changes nothing if the journal %s', async (problem, fields) => {
    const journal = {name: 'rmqctl-replacing-1', value: {vhost: '/', items, blockedUsers: [], ...fields}}
    const both = {'/api/vhosts': [{name: '/'}]}
    mockClusters({
      blue: {...both, '/api/queues/%2F': [{...definition, vhost: '/', name: 'a', type: 'classic', messages: 0}]},
      green: {...both, '/api/global-parameters': [journal]},
    })
    const writes = recordWrites()
    expect(await runMigrate('start')).toMatchObject({exitCode: 2, stderr: expect.stringContaining(problem)})
    expect([...writes.keys()]).toEqual([])
  })
})
