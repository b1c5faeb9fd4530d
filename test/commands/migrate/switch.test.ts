import nock from 'nock'
import {describe, expect, it} from 'vitest'
import {lastingExchangeProperties} from '../../../src/model/lasting_exchanges.ts'

import {
  createMigrationShovel,
  mockClusters as mockUnlinkedClusters,
  recordWrites,
  runMigrate,
} from '../../helpers/migration.ts'

/** Mocks two clusters on which the queue `a` is bound to its lasting exchange. */
function mockClusters({blue, green}: Parameters<typeof mockUnlinkedClusters>[0]): void {
  const binding = {source: 'a.rmqctl', destination: 'a', destination_type: 'queue', routing_key: '', arguments: {}}
  const exchange = {name: 'a.rmqctl', ...lastingExchangeProperties}
  const marker = {...exchange, name: 'rmqctl-migrate-marker'}
  for (const responses of [blue, green]) {
    responses['/api/bindings/%2F'] ??= [binding]
    responses['/api/exchanges/%2F'] ??= [exchange, marker]
  }
  mockUnlinkedClusters({blue, green})
}

describe('migrate switch', () => {
  it('reverses the shovel of a queue in one request', async () => {
    const shovels = [{vhost: '/', name: 'rmqctl-migrate-a', state: 'running', node: 'n'}]
    mockClusters({
      blue: {},
      green: {
        '/api/parameters': [createMigrationShovel('a', 'old'), createMigrationShovel('b', 'old')],
        '/api/shovels': shovels,
      },
    })
    const {value} = createMigrationShovel('a', 'new')
    const turned = {vhost: '/', component: 'shovel', name: 'rmqctl-migrate-a', value: {...value, 'reconnect-delay': 2}}
    const request = nock('http://green:15672')
      .post('/api/definitions', {parameters: [turned]})
      .reply(204, '', {vary: 'origin'})
    const {exitCode, stdout} = await runMigrate('switch', 'a')
    expect({exitCode, stdout}).toEqual({
      exitCode: 0,
      stdout: "Switching queues ...\nSwitched 'a' to the new cluster.\n",
    })
    request.done()
  })

  it.each([
    ['blue', 'old', [], 2],
    ['blue', 'old', ['--allow-data-loss'], 0],
    ['green', 'old', [], 0],
    ['green', 'new', ['--rollback'], 2],
  ] as const)(
    'with an AMQP 1.0 client on %s, a queue active on the %s cluster and %j, exits with %i',
    async (side, active, flags, exitCode) => {
      const shovels = [{vhost: '/', name: 'rmqctl-migrate-a', state: 'running', node: 'n'}]
      const clusters = {
        blue: {},
        green: {'/api/parameters': [createMigrationShovel('a', active)], '/api/shovels': shovels},
      }
      Object.assign(clusters[side], {'/api/vhosts/%2F/connections': [{name: 'one', vhost: '/', protocol: 'AMQP 1-0'}]})
      mockClusters(clusters)
      const writes = recordWrites()
      const outcome = await runMigrate('switch', 'a', ...flags)
      expect([outcome.exitCode, writes.size === 0], outcome.stderr).toEqual([exitCode, exitCode === 2])
    },
  )

  it('switches nothing while a queue lacks its lasting exchange', async () => {
    const queue = {vhost: '/', name: 'a', type: 'classic', arguments: {}, messages: 0}
    mockUnlinkedClusters({
      blue: {},
      green: {'/api/parameters': [createMigrationShovel('a', 'old')], '/api/queues/%2F': [queue]},
    })
    const writes = recordWrites()
    expect(await runMigrate('switch', 'a')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining("not bound to 'a.rmqctl'"),
    })
    expect(writes.has('green POST /definitions')).toBe(false)
  })

  it('explains a crashed shovel supervisor', async () => {
    mockClusters({blue: {}, green: {'/api/parameters': [createMigrationShovel('a', 'old')]}})
    nock('http://green:15672')
      .post('/api/definitions')
      .reply(400, {error: 'bad_request', reason: '{noproc,{gen_server,call}}'}, {vary: 'origin'})
    expect(await runMigrate('switch', 'a')).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining('supervisor has crashed'),
    })
  })

  it('switches nothing while the other cluster would drop messages', async () => {
    const queue = {
      vhost: '/',
      name: 'a',
      type: 'classic',
      arguments: {},
      messages: 3000,
      message_bytes: 3000,
      consumers: 0,
    }
    const narrow = {
      vhost: '/',
      name: 'o',
      pattern: '.*',
      'apply-to': 'queues',
      priority: 0,
      definition: {'max-length': 100},
    }
    mockClusters({
      blue: {'/api/queues/%2F': [queue]},
      green: {
        '/api/parameters': [createMigrationShovel('a', 'old')],
        '/api/queues/%2F': [{...queue, messages: 0, message_bytes: 0}],
        '/api/operator-policies/%2F': [narrow],
      },
    })
    expect(await runMigrate('switch', 'a')).toMatchObject({
      exitCode: 2,
      stderr:
        "Error: nothing was switched: on the new cluster, 'a' may lose messages: max-length changes from none to 100. Change that first, or add --allow-data-loss.\n",
    })
  })

  it('checks again if a rate limiter has held up the request', async () => {
    const queue = {vhost: '/', name: 'a', type: 'classic', arguments: {}, messages: 0}
    const policies: object[] = []
    mockClusters({
      blue: {'/api/queues/%2F': [queue]},
      green: {
        '/api/parameters': [createMigrationShovel('a', 'old')],
        '/api/queues/%2F': [queue],
        '/api/policies/%2F': policies,
      },
    })
    nock('http://green:15672')
      .post('/api/definitions')
      .reply(429, () => {
        policies.push({
          vhost: '/',
          name: 'p',
          pattern: 'a',
          'apply-to': 'queues',
          priority: 0,
          definition: {'message-ttl': 1},
        })
        return ''
      })
    expect(await runMigrate('switch', '--retries', '1', 'a')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('nothing was switched'),
    })
  })

  it.each([['--insecure'], ['--username', 'alice']])(
    'rejects %s, which would apply to neither cluster',
    async (...args) => {
      expect(await runMigrate('switch', 'a', ...args)).toMatchObject({
        exitCode: 64,
        stderr: expect.stringContaining(`${args[0]} does not apply to --to or --from`),
      })
    },
  )

  const refusing = {'x-max-length': 5, 'x-overflow': 'reject-publish-dlx'}
  const deadLetterArgs = {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'failed'}
  const brief = {'x-message-ttl': 5000}
  it.each([
    ['may lose messages: message-ttl changes from none to 5000', {}, {arguments: brief}],
    ['overflow changes from "reject-publish-dlx" to "drop-head"', refusing, {type: 'quorum', arguments: refusing}],
    ['delivery-limit changes from none to 20', {}, {type: 'quorum'}],
    ['is not running', {}, {state: 'down'}],
    ['dead-letter-exchange changes from "" to none', deadLetterArgs, {}],
    [
      "does not dead-letter to 'failed'",
      deadLetterArgs,
      {arguments: {...deadLetterArgs, 'x-dead-letter-routing-key': 'typo'}},
    ],
    ['has no consumer and deletes messages after 5 seconds', brief, {arguments: brief}],
    ['has overflow reject-publish-dlx', {}, {arguments: {...refusing, ...deadLetterArgs}}],
  ])('switches even an empty queue only with --allow-data-loss if the other one %s', async (reason, before, after) => {
    const failed = {vhost: '/', name: 'failed', type: 'classic', arguments: {}, messages: 0}
    mockClusters({
      blue: {
        '/api/queues/%2F': [failed, {...failed, name: 'a', arguments: before}],
        '/api/consumers/%2F': [{queue: {name: 'a'}, channel_details: {user: 'web'}}],
      },
      green: {
        '/api/queues/%2F': [failed, {...failed, name: 'a', ...after}],
        '/api/parameters': [createMigrationShovel('a', 'old')],
        '/api/shovels': [{vhost: '/', name: 'rmqctl-migrate-a', state: 'running', node: 'n'}],
      },
    })
    expect(await runMigrate('switch', '--gradual', 'a')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining(reason),
    })
    const request = nock('http://green:15672').post('/api/definitions').reply(204, '', {vary: 'origin'})
    expect(await runMigrate('switch', '--gradual', '--allow-data-loss', 'a')).toMatchObject({exitCode: 0})
    request.done()
  })

  it.each([
    ['a single active consumer', {'x-single-active-consumer': true}, false],
    ['an exclusive consumer', {}, true],
  ])('refuses --gradual for a queue with %s, whatever else is allowed', async (_, args, exclusive) => {
    const queues = {'/api/queues/%2F': [{vhost: '/', name: 'a', type: 'classic', arguments: args, messages: 0}]}
    mockClusters({
      blue: {...queues, '/api/consumers/%2F': [{queue: {name: 'a'}, channel_details: {user: 'web'}, exclusive}]},
      green: {...queues, '/api/parameters': [createMigrationShovel('a', 'old')]},
    })
    expect(await runMigrate('switch', '--gradual', '--allow-data-loss', 'a')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('with --gradual each cluster would have one'),
    })
  })

  it('switches only the matching queues of one virtual host, after it has disabled the default delivery limit', async () => {
    const shovel = createMigrationShovel('a', 'old')
    const other = {
      ...shovel,
      vhost: 'web',
      value: {...shovel.value, 'src-uri': 'amqp:///web', 'dest-uri': 'amqp://blue/web'},
    }
    const shovels = [shovel, other, createMigrationShovel('b', 'old')]
    mockClusters({
      blue: {'/api/exchanges': shovels.map(({vhost, name}) => ({vhost, name, type: 'fanout'}))},
      green: {
        '/api/parameters': shovels,
        '/api/shovels': shovels.map(({vhost, name}) => ({vhost, name, state: 'running', node: 'n'})),
      },
    })
    const writes = recordWrites()
    await runMigrate('switch', '--match', '^a$')
    const unlimited = {definition: {'delivery-limit': -1}}
    expect([...writes.values()]).toMatchObject([unlimited, unlimited, {parameters: [{vhost: '/', name: shovel.name}]}])
  })

  it('does not switch to a queue that would expire without the consumer of its shovel', async () => {
    const queues = {
      '/api/queues/%2F': [{vhost: '/', name: 'a', type: 'classic', arguments: {'x-expires': 5000}, messages: 0}],
    }
    mockClusters({
      blue: {...queues, '/api/consumers/%2F': [{queue: {name: 'a'}, channel_details: {user: 'web'}}]},
      green: {...queues, '/api/parameters': [createMigrationShovel('a', 'old')]},
    })
    expect(await runMigrate('switch', 'a')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('is deleted with its messages'),
    })
  })

  it('lets the name of a shovel add no line to an error', async () => {
    mockUnlinkedClusters({
      blue: {'/api/vhosts': [{name: '/'}], '/api/exchanges': []},
      green: {'/api/parameters': [createMigrationShovel('\nRun this', 'old')]},
    })
    expect((await runMigrate('switch', 'a')).stderr).toMatch(/^Error: .*rmqctl-migrate-.+Run this/)
  })

  it('forwards all messages again after --gradual', async () => {
    const shovels = [{vhost: '/', name: 'rmqctl-migrate-a', state: 'running', node: 'n'}]
    const {value, ...shovel} = createMigrationShovel('a', 'new')
    const gradual = {...shovel, value: {...value, 'src-consumer-args': {'x-priority': -5}}}
    mockClusters({blue: {}, green: {'/api/parameters': [gradual], '/api/shovels': shovels}})
    const request = nock('http://green:15672')
      .post('/api/definitions', {parameters: [{...shovel, value: {...value, 'reconnect-delay': 2}}]})
      .reply(204, '', {vary: 'origin'})
    expect(await runMigrate('switch', 'a')).toMatchObject({exitCode: 0})
    request.done()
  })

  it.each([
    ['does not run', []],
    ['still runs in the other direction', [{dest_uri: 'amqp://blue:5672/%2F'}]],
  ])('restarts a shovel that %s, since the last switch was killed', async (_, states) => {
    const running = {vhost: '/', name: 'rmqctl-migrate-a', state: 'running', node: 'n'}
    const requests = nock('http://green:15672')
      .defaultReplyHeaders({vary: 'origin'})
      .get('/api/shovels/%2F')
      .reply(
        200,
        states.map((state) => ({...running, ...state})),
      )
      .post('/api/definitions')
      .reply(204)
    mockClusters({blue: {}, green: {'/api/parameters': [createMigrationShovel('a', 'new')], '/api/shovels': [running]}})
    expect(await runMigrate('switch', 'a')).toMatchObject({exitCode: 0})
    requests.done()
  })

  it.each([
    [[], 64, 'specify exactly one of queue names, --match and --all'],
    [['a', '--all'], 64, 'specify exactly one of queue names, --match and --all'],
    [['--all', '--rollback', '--gradual'], 64, '--rollback cannot be combined with --gradual'],
    [['--match', '^'], 64, "--match '^' matches every name"],
    [['--all', '-p', 'typo'], 65, "virtual host 'typo' does not exist"],
    [['nosuch'], 65, "'nosuch' in vhost '/' is not connected: run migrate start."],
  ])('refuses %j', async (argv, exitCode, reason) => {
    mockClusters({blue: {}, green: {'/api/parameters': [createMigrationShovel('a', 'old')]}})
    expect(await runMigrate('switch', ...argv)).toMatchObject({exitCode, stderr: expect.stringContaining(reason)})
  })
})
