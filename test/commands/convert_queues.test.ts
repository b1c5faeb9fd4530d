import {describe, expect, it} from 'vitest'
import {clock} from '../../src/lib/clock.ts'
import {useFakeClock} from '../helpers/clock.ts'
import {createMessages, FakeBroker} from '../helpers/fake_broker.ts'
import {management} from '../helpers/management.ts'
import {createClassicQueue} from '../helpers/provisioning.ts'
import {quorum, temporary} from '../helpers/replacement.ts'
import {run} from '../helpers/run.ts'

interface BrokerState {
  version?: string
  queues?: object[]
  consumers?: [queue: string, product: string][]
  policies?: object[]
  channels?: object[]
  settings?: string
}

/** Mocks a broker whose queues are in `/`, for any number of requests. */
function broker({
  version = '4.0.5',
  queues = [],
  consumers = [],
  policies = [],
  channels = [],
  settings = '[]',
}: BrokerState) {
  const mockResponse = (path: string | RegExp, body: object | string) =>
    management().persist().get(path).query(true).optionally().reply(200, body)
  const connection = (at: number) => `10.0.0.1:${at} -> 10.0.0.9:5672`
  mockResponse('/api/overview', {cluster_name: 'mq', node: 'rabbit@one', rabbitmq_version: version})
  mockResponse('/api/whoami', {name: 'guest', tags: ['administrator']})
  mockResponse('/api/permissions/%2F/guest', {vhost: '/', configure: '.*', write: '.*', read: '.*'})
  mockResponse('/api/vhosts/%2F', {name: '/', default_queue_type: 'classic', metadata: {default_queue_type: 'classic'}})
  mockResponse('/api/vhost-limits/%2F', [])
  mockResponse('/api/vhosts/%2F/permissions', [])
  mockResponse('/api/users/web', {name: 'web', tags: []})
  mockResponse('/api/vhosts', [{name: '/', default_queue_type: 'classic'}, {name: 'other'}])
  mockResponse(
    '/api/queues/%2F',
    queues.map((queue) => ({messages: 0, messages_ready: 0, messages_unacknowledged: 0, consumers: 0, ...queue})),
  )
  mockResponse('/api/policies/%2F', policies)
  mockResponse('/api/operator-policies/%2F', [])
  mockResponse('/api/global-parameters', [])
  mockResponse('/api/parameters/shovel', [])
  mockResponse('/api/exchanges/%2F', [{name: ''}])
  mockResponse('/api/exchanges/%2F/amq.default', {name: ''})
  mockResponse('/api/vhosts/%2F/channels', channels)
  mockResponse('/api/bindings/%2F', [])
  management().persist().get('/api/config/effective').optionally().reply(200, settings, {'content-type': 'text/plain'})
  mockResponse(
    '/api/consumers/%2F',
    consumers.map(([name], at) => ({
      queue: {name, vhost: '/'},
      channel_details: {name: `${connection(at)} (1)`, connection_name: connection(at), user: 'web'},
    })),
  )
  mockResponse(
    /\/connections$/,
    consumers.map(([name, product], at) => ({
      name: connection(at),
      user: 'web',
      peer_host: '10.0.0.1',
      client_properties: {product, connection_name: `app-${name}`},
    })),
  )
}

const plan = async (...argv: string[]) => {
  const {exitCode, stdout, stderr} = await run('convert_queues', '--dry-run', ...argv)
  return {exitCode, stderr, stdout, lines: stdout.split('\n').filter((line) => /^ {2}[±~]/.test(line))}
}

describe('convert_queues', () => {
  it('converts durable classic queues, and sets the default type if none is left', async () => {
    const queues = [
      createClassicQueue('a'),
      createClassicQueue('b', {durable: false}),
      createClassicQueue('c', {type: 'quorum'}),
      createClassicQueue('d', {arguments: {'x-max-priority': 5, 'x-message-ttl': 9}}),
    ]
    broker({queues})
    const {exitCode, stdout, stderr, lines} = await plan()
    expect(exitCode).toBe(0)
    expect(stderr).toContain('Note: "b" stays classic, because it is not durable.')
    expect(stdout).toMatch(/declarations with x-max-priority fail with 406.*\n +queue d\n/)
    expect(stdout).toMatch(/declarations with x-queue-type: classic fail with 406\n(?! +queue)/)
    expect(lines).toEqual([
      expect.stringMatching(/± queue +a +type: classic → quorum/),
      expect.stringMatching(/± queue +d +type: classic → quorum; arguments\.x-max-priority: 5 → none/),
      expect.stringMatching(/~ vhost +\/ +default_queue_type: classic → quorum/),
    ])
  })

  it.each([
    ['orders', 2, 3],
    ['orders', 0, 0],
    ['other', 2, 0],
  ])(
    'of %s, beside %i messages that an earlier run has left of orders, exits with %i',
    async (name, count, exitCode) => {
      const fake = new FakeBroker()
      for (const each of ['orders', 'other']) fake.addQueue(each, [], quorum)
      fake.addQueue(temporary, createMessages(count))
      const outcome = await run('convert_queues', name)
      expect([outcome.exitCode, outcome.stderr.includes("of 'orders' has left 2 messages")]).toEqual([
        exitCode,
        exitCode > 0,
      ])
      expect(fake.writes).toEqual([])
    },
  )

  it('converts a durable STOMP subscription, which follows the default type, but not one of MQTT', async () => {
    broker({queues: [createClassicQueue('stomp-subscription-a'), createClassicQueue('mqtt-subscription-aqos1')]})
    expect(await plan()).toMatchObject({
      lines: [expect.stringMatching(/± queue +stomp-subscription-a/), expect.stringMatching(/~ vhost/)],
      stderr: expect.stringContaining('"mqtt-subscription-aqos1" stays classic'),
    })
  })

  it.each([
    ['mqtt-subscription-aqos1', {exclusive: true}, true],
    ['stomp-subscription-a', {durable: false, auto_delete: true}, true],
    ['mqtt-subscription-aqos1', {}, false],
    ['replies', {exclusive: true}, false],
    ['events', {messages: 3}, false],
    ['events', {exclusive: true, messages: 3}, true],
    ['events', {auto_delete: true, messages: 3}, true],
  ])('with %s %j of the same user, says whether disconnecting loses messages: %s', async (name, fields, isLoss) => {
    broker({
      queues: [createClassicQueue('tasks'), createClassicQueue(name, fields)],
      consumers: [
        ['tasks', 'pika'],
        [name, ''],
      ],
    })
    const {exitCode, stdout} = await plan('--disconnect')
    expect([exitCode, stdout.includes(`temporary subscription "${name}"`)]).toEqual([isLoss ? 2 : 0, isLoss])
  })

  it('blocks the user of an AMQP 1.0 consumer, and no other AMQP 1.0 client', async () => {
    const mockResponse = (path: string, body: object) => management().persist().get(path).query(true).reply(200, body)
    const clients = [
      {name: 'one', user: 'web', protocol: 'AMQP 1-0', queue: 'tasks'},
      {name: 'two', user: 'reader', protocol: 'AMQP 1-0', queue: 'log'},
    ]
    mockResponse('/api/vhosts/%2F/connections', clients)
    mockResponse(
      '/api/consumers/%2F',
      clients.map(({queue: name}) => ({queue: {name, vhost: '/'}, channel_details: {}})),
    )
    for (const {name, queue} of clients)
      mockResponse(`/api/connections/${name}/sessions`, [{outgoing_links: [{queue_name: queue}], incoming_links: []}])
    broker({version: '4.2.5', queues: [createClassicQueue('tasks'), createClassicQueue('log', {type: 'stream'})]})
    const {exitCode, stdout, stderr} = await plan()
    expect({exitCode, stderr}).toEqual({exitCode: 2, stderr: expect.stringContaining('the plan needs --disconnect.')})
    expect(stdout).toMatch(/temporarily blocks clients of web from connecting to any vhost$/m)
  })

  it('skips a queue whose consumer is incompatible, if the others can still be declared', async () => {
    const settings = '[{rabbit,[{quorum_relaxed_checks_on_redeclaration,true}]}]'
    broker({
      queues: [createClassicQueue('celery'), createClassicQueue('idle')],
      consumers: [['celery', 'py-amqp']],
      settings,
    })
    expect(await plan()).toMatchObject({
      exitCode: 0,
      lines: [expect.stringMatching(/± queue +idle/)],
      stderr: expect.stringContaining('Note: "celery" stays classic'),
    })
  })

  it('says what the new default type does to future queues', async () => {
    broker({queues: [createClassicQueue('a')]})
    expect((await plan()).stdout).toMatch(/new durable queues without x-queue-type become quorum queues\n/)
  })

  it('prints only what the reader may have to act on for two plain queues', async () => {
    broker({queues: [createClassicQueue('a'), createClassicQueue('b')]})
    const {stdout, stderr} = await plan()
    expect(stdout.split('\n\n')[1]?.split('\n')).toEqual([
      'Changes in behaviour:',
      '  new durable queues without x-queue-type become quorum queues',
      '  requeued messages go to the back of the queue',
      '  declarations with x-queue-type: classic fail with 406',
    ])
    expect(stderr).not.toContain('Note:')
  })

  it.each([
    [[], true],
    [['jobs'], false],
  ])(
    'says that TTLs are reset only for a possible delay queue, with the consumers %j',
    async (consumed, isReported) => {
      const fields = {arguments: {'x-dead-letter-exchange': 'dlx'}, messages: 1, messages_ready: 1}
      broker({queues: [createClassicQueue('jobs', fields)], consumers: consumed.map((name) => [name, 'pika'])})
      expect((await plan()).stdout.includes('the TTL of moved messages is reset')).toBe(isReported)
    },
  )

  it('converts nothing if an incompatible consumer keeps the default type classic', async () => {
    const queues = [createClassicQueue('celery'), createClassicQueue('idle'), createClassicQueue('used')]
    const consumers: BrokerState['consumers'] = [
      ['celery', 'py-amqp'],
      ['used', 'pika'],
    ]
    broker({queues, consumers})
    const {exitCode, stderr, lines} = await plan()
    expect({exitCode, lines}).toEqual({exitCode: 2, lines: []})
    expect(stderr).toContain('"celery" stays classic: app-celery (py-amqp, user web, 10.0.0.1:0) may use global QoS')
    expect(stderr).toContain('"idle" stays classic: declarations without x-queue-type: quorum fail with 406')
    expect(stderr).toContain(
      '"used" stays classic: declarations without x-queue-type: quorum fail with 406, which may affect app-used (pika, user web, 10.0.0.1:1)',
    )
    expect((await plan('--ignore-clients')).lines).toHaveLength(4)
    expect(await plan('celery')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringMatching(
        /^Error: nothing was changed: "celery" stays classic: .* add --ignore-clients.*--disconnect/,
      ),
    })
  })

  it.each([
    [['used'], 'pika', 'Leave out the queue names to convert the whole virtual host'],
    [['--match', 'used'], 'pika', 'Leave out --match to convert the whole virtual host'],
    [['used'], 'py-amqp', 'To convert anyway'],
  ])('refuses %j beside a client of %s with the advice: %s', async (args, library, advice) => {
    const queues = [createClassicQueue('other'), createClassicQueue('used')]
    const consumers: BrokerState['consumers'] = [
      ['other', library],
      ['used', 'pika'],
    ]
    broker({queues, consumers})
    const stderr = expect.stringMatching(`fail with 406, .*\\)\\. ${advice}.* --ignore-clients`)
    expect(await plan(...args)).toMatchObject({exitCode: 2, stderr})
  })

  it('waits until the channel of a new consumer reports its global QoS before 4.0', async () => {
    useFakeClock()
    const connection = '10.0.0.1:0 -> 10.0.0.9:5672'
    const reportedAt = clock.now() + 4000
    const listChannels = () => {
      const count = Number(clock.now() >= reportedAt)
      const details = {name: `${connection} (1)`, connection_details: {name: connection}}
      return [{...details, user: 'web', consumer_count: count, global_prefetch_count: count}]
    }
    management().persist().get('/api/vhosts/%2F/channels').query(true).reply(200, listChannels)
    broker({version: '3.13.7', queues: [createClassicQueue('jobs')], consumers: [['jobs', 'amqplib']]})
    expect(await plan()).toMatchObject({exitCode: 2, stderr: expect.stringContaining('may use global QoS')})
  })

  it('counts a worker that polls with basic.get as a client', async () => {
    const polled = {message_stats: {get_empty: 7}}
    const channels = [{vhost: '/', name: 'c (1)', user: 'web', connection_details: {name: 'c'}, ...polled}]
    broker({queues: [createClassicQueue('polled', polled), createClassicQueue('idle')], channels})
    const {stdout} = await run('convert_queues', '--dry-run')
    expect(stdout).toMatch(/± queue +polled .*\n +temporarily blocks clients of web/)
    expect(stdout.match(/temporarily blocks/g)).toHaveLength(1)
  })

  it('lists the changes of behaviour in JSON, and changes nothing if one loses messages', async () => {
    broker({version: '3.13.7', queues: [createClassicQueue('delay', {arguments: {'x-expires': 9000}})]})
    const {exitCode, stdout, stderr} = await run('convert_queues', '--formatter', 'json')
    expect({exitCode, stderr}).toEqual({
      exitCode: 2,
      stderr: expect.stringContaining('the plan needs --allow-data-loss'),
    })
    expect(JSON.parse(stdout).losses).toMatchObject([{name: 'delay', cause: 'expiry-renewal', when: 'later'}])
    expect(JSON.parse(stdout).changes.find(({kind}: {kind: string}) => kind === 'queue').behaviour).toContainEqual({
      feature: 'expiry-renewal',
      impact: 'notice',
      message: expect.stringContaining('a declaration no longer renews expires'),
    })
  })

  it('needs --allow-data-loss for a queue that may expire while its consumer is blocked', async () => {
    broker({
      queues: [createClassicQueue('session', {arguments: {'x-expires': 9000}})],
      consumers: [['session', 'pika']],
    })
    expect(await run('convert_queues', '--disconnect')).toMatchObject({
      exitCode: 2,
      stdout: expect.stringContaining('may expire with its messages and bindings while its clients are blocked'),
    })
  })

  it('uses the prefetch setting if the broker reports it', async () => {
    broker({version: '3.13.7', queues: [createClassicQueue('celery')], consumers: [['celery', 'py-amqp']]})
    expect((await plan()).lines).toContainEqual(expect.stringMatching(/± queue +celery/))
  })

  it('trusts a broker that accepts redeclarations as classic queues', async () => {
    const settings = '[{rabbit,[{quorum_relaxed_checks_on_redeclaration,\n               true}]}]'
    const queues = [createClassicQueue('used', {arguments: {'x-max-priority': 5}}), createClassicQueue('other')]
    broker({queues, consumers: [['used', 'pika']], settings})
    const {lines} = await plan('used')
    expect(lines).toEqual([expect.stringMatching(/± queue +used/)])
  })

  it('keeps the default type if the relaxed checks need it', async () => {
    const settings = '[{rabbit,[{quorum_relaxed_checks_on_redeclaration,true}]}]'
    const queues = [createClassicQueue('used', {arguments: {'x-max-priority': 5}})]
    broker({queues, consumers: [['used', 'pika']], settings})
    expect((await plan()).lines).toEqual([expect.stringMatching(/± queue +used/)])
  })

  it.each([
    ['4.0.5', {'queue-mode': 'lazy'}, {'apply-to': 'quorum_queues', priority: 3}],
    ['3.10.8', {'ha-mode': 'all', 'ha-sync-batch-size': 5}, {'apply-to': 'queues', priority: 2}],
  ])(
    'gives quorum queues of %s a separate policy if they would ignore the current one',
    async (version, foreign, expectedKeys) => {
      const definition = {...foreign, 'max-length': 7}
      const policies = [{vhost: '/', name: 'lazy', pattern: '^a', 'apply-to': 'queues', priority: 3, definition}]
      broker({version, queues: [createClassicQueue('a')], policies})
      const {stdout} = await plan()
      expect(stdout).toMatch(
        new RegExp(`\\+ policy +lazy-quorum +pattern: \\^a; apply-to: ${expectedKeys['apply-to']};`),
      )
      expect(stdout).toContain(`definition.max-length: 7; priority: ${expectedKeys.priority};`)
    },
  )

  it.each([
    ['nosuch', "there is no queue 'nosuch' in vhost '/'."],
    ['stream', "'stream' cannot become a quorum queue: it is a stream."],
    ['brief', "'brief' cannot become a quorum queue: it is auto-delete."],
  ])('refuses %s', async (name, reason) => {
    broker({queues: [createClassicQueue('stream', {type: 'stream'}), createClassicQueue('brief', {auto_delete: true})]})
    expect(await plan(name)).toMatchObject({exitCode: 65, stderr: `Error: ${reason}\n`})
  })

  it.each(['', '^', 'a|'])('refuses --match %j, which may result from an unset variable', async (pattern) => {
    expect(await run('convert_queues', '--match', pattern)).toMatchObject({
      exitCode: 64,
      stderr: expect.stringContaining('matches every name'),
    })
  })

  it('reports that there is nothing to do', async () => {
    broker({queues: [createClassicQueue('a', {type: 'quorum'})]})
    expect(await run('convert_queues')).toEqual({exitCode: 0, stdout: 'There is nothing to change.\n', stderr: ''})
  })
})

it('does not count other queues and virtual hosts as unmanaged objects', async () => {
  broker({queues: [createClassicQueue('orders'), createClassicQueue('mails')]})
  const {stdout} = await run('convert_queues', '--dry-run', 'orders')
  expect(stdout).toContain('1 to replace')
  expect(stdout).not.toContain('unmanaged')
})
