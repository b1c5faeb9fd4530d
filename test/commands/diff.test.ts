import {describe, expect, it} from 'vitest'
import {useFakeClock} from '../helpers/clock.ts'
import {writeDefinitionsFile} from '../helpers/definitions_file.ts'
import {FakeBroker} from '../helpers/fake_broker.ts'
import {notFound} from '../helpers/management.ts'
import {mockClusters, runMigrate} from '../helpers/migration.ts'
import {omittedQueues} from '../helpers/network.ts'
import {createClassicQueue, mockBroker, mockQueueUsage} from '../helpers/provisioning.ts'
import {run, runAs, withStreams} from '../helpers/run.ts'

describe('diff', () => {
  it('prints what apply would change, and only reads from the broker', async () => {
    mockBroker([createClassicQueue('a'), createClassicQueue('b', {durable: false})])
    mockQueueUsage([createClassicQueue('a', {messages: 1}), createClassicQueue('b', {messages: 0})])
    const file = writeDefinitionsFile('queues: [{name: a}, {name: b}, {name: c, type: quorum}]')
    expect(await run('diff', file)).toEqual({
      exitCode: 0,
      stdout: [
        '/',
        '  ± queue     b                    durable: false → true (cannot change in place)',
        '  + queue     c                    quorum',
        'Symbols: + create, ~ change, ± replace (delete and declare again), - delete',
        '1 to create, 1 to replace; 1 unchanged.',
        'To apply this, add --replace.',
        '',
      ].join('\n'),
      stderr: '',
    })
  })

  it('replaces fields with those of --override, and reports which', async () => {
    mockBroker([createClassicQueue('a', {arguments: {'x-max-length': 9}})])
    const base = writeDefinitionsFile(`
queues: [{name: a, type: classic, arguments: {x-max-length: 5, x-overflow: drop-head}}, {name: b}]
policies: [{name: p, pattern: a, definition: {max-length: 5}}]`)
    const production = writeDefinitionsFile(`
rmqctl: {absent: {queues: [{name: b}], policies: [{name: p}]}}
queues: [{name: a, arguments: {x-max-length: 9, x-overflow: null}}]`)
    const {stdout} = await run('diff', '--only', 'queues', base, '--override', production)
    expect(stdout).toBe(
      `There is nothing to change; 1 unchanged.
${production} overrides queue "a" (arguments.x-max-length, arguments.x-overflow), queue "b" (absent).
`,
    )
  })

  it('reports a binding whose queue is declared absent', async () => {
    mockClusters({blue: {'/api/vhosts': [{name: '/'}]}, green: {}})
    const base = writeDefinitionsFile('queues: [{name: a}]\nbindings: [{source: amq.fanout, destination: a}]')
    const production = writeDefinitionsFile('rmqctl: {absent: {queues: [{name: a}]}}')
    expect(await run('diff', '--url', 'http://guest:s3cret@blue:15672', base, '--override', production)).toMatchObject({
      exitCode: 65,
      stderr: expect.stringContaining('needs the queue "a", which is listed under absent'),
    })
  })

  it('prints a plan for a pull request with --formatter markdown, which no name can break', async () => {
    mockBroker([createClassicQueue('a', {durable: false}), createClassicQueue('b```'), createClassicQueue('c')])
    mockQueueUsage([createClassicQueue('a', {messages: 1}), createClassicQueue('b```', {messages: 19})])
    const file = writeDefinitionsFile('queues: [{name: a}, {name: d, type: quorum}, {name: c}]')
    expect((await run('diff', '--prune', '--formatter', 'markdown', file)).stdout).toBe(`\
### Plan for mq

1 to create, 1 to replace, 1 to delete; 1 unchanged.

**Risk of message loss**

\`\`\`\`text
messages are deleted with their queue
    queue b\`\`\`: loses 19 messages
\`\`\`\`

**Destructive changes**

\`\`\`\`diff
@@ / @@
- queue     b\`\`\`                 loses 19 messages
\`\`\`\`

**Creates or changes**

\`\`\`diff
@@ / @@
! queue     a                    durable: false → true (cannot change in place)
!                                keeps 1 message
+ queue     d                    quorum
\`\`\`

\`\`\`text
To apply this, add --replace --allow-data-loss.
\`\`\`
`)
  })

  it('shows the name of the environment in names, if a file has that name too', async () => {
    mockBroker([])
    const file = writeDefinitionsFile("queues: [{name: 'orders-${env:STAGE}'}, {name: 'orders-${env:OTHER}'}]")
    const {stdout} = await runAs('rmqctl', {STAGE: 'desired', OTHER: 'unknown'}, 'diff', file)
    expect(stdout).toContain('orders-desired')
    expect(stdout).toContain('orders-${env:OTHER}')
  })

  it('shows the type of queues, even if one comes from a variable', async () => {
    mockBroker([])
    const file = writeDefinitionsFile("queues: [{name: a, type: '${env:TYPE}'}, {name: b, type: quorum}]")
    const {stdout} = await runAs('rmqctl', {TYPE: 'quorum'}, 'diff', file)
    expect(stdout).toMatch(/\+ queue +a +quorum\n.*\+ queue +b +quorum\n/)
  })

  it('mentions a built-in object of a file once', async () => {
    new FakeBroker()
    const {stdout, stderr} = await run('diff', writeDefinitionsFile('exchanges: [{name: amq.topic, type: topic}]'))
    expect(stderr).toContain('has no effect: it is built in')
    expect(stdout).toBe('There is nothing to change.\n')
  })

  it('colours all lines of a change', async () => {
    mockBroker([createClassicQueue('b', {durable: false})])
    mockQueueUsage([createClassicQueue('b', {messages: 1})])
    const {stdout} = await runAs('rmqctl', {FORCE_COLOR: '1'}, 'diff', writeDefinitionsFile('queues: [{name: b}]'))
    expect(stdout).toContain(`\u001b[33m${' '.repeat(35)}keeps 1 message\u001b[39m\n`)
  })

  it.each([
    ['string', 'The vhost "legacy" is protected and was not pruned.\n'],
    ['json', '"protected":[{"kind":"vhost","name":"legacy"}]'],
    ['csv', '"keep","vhost","","legacy","","protected"'],
  ])('names protected virtual hosts that --prune-vhosts leaves alone, as %s', async (formatter, expected) => {
    const vhosts = [{name: '/'}, {name: 'legacy', metadata: {protected_from_deletion: true}}]
    mockBroker(undefined, vhosts)
    const {stdout} = await run(
      'diff',
      '--prune-vhosts',
      '--formatter',
      formatter,
      writeDefinitionsFile('vhosts: [{name: /}]'),
    )
    expect(stdout).toContain(expected)
  })

  for (const [queues, exitCode] of [
    [[createClassicQueue('a')], 0],
    [[], 2],
  ] as const) {
    it(`exits with ${exitCode} with --exit-code if ${queues.length === 1 ? 'nothing' : 'something'} differs`, async () => {
      mockBroker([...queues])
      expect(await run('diff', '--exit-code', writeDefinitionsFile('queues: [{name: a}]'))).toMatchObject({
        exitCode,
        stderr: exitCode === 0 ? 'Note: add --prune to show objects that exist only on the broker.\n' : '',
      })
    })
  }

  it.each([
    [{}, true],
    [{password_hash: ''}, true],
    [{password: 's3cret'}, false],
    [{password_hash: 'A'.repeat(48)}, false],
  ])('says whether a new user with %j has no password', async (fields, isSaid) => {
    new FakeBroker().on(/^GET \/users\/app$/, () => [404, notFound])
    const {stdout} = await run('diff', writeDefinitionsFile(JSON.stringify({users: [{name: 'app', ...fields}]})))
    expect(stdout).toMatch(/\+ user +app/)
    expect(stdout.includes('no password')).toBe(isSaid)
  })

  it('reads only the objects of a small file, and does not count the others', async () => {
    const broker = new FakeBroker()
    for (const name of ['a', 'other']) broker.addQueue(name)
    broker.addExchange('e', 'topic')
    broker.bind('e', 'a', '#')
    const file = writeDefinitionsFile(
      "{queues: [{name: a}], bindings: [{source: e, destination: a, routing_key: '#'}]}",
    )
    const runDiff = async (...flags: string[]) =>
      JSON.parse((await run('diff', '--formatter', 'json', file, ...flags)).stdout)
    expect(await runDiff()).toMatchObject({unchanged: 2, ignored: null, changes: []})
    expect(broker.requests.filter((request) => /^GET \/(exchanges|bindings|users)$/.test(request))).toEqual([])
    expect(await runDiff('--prune-users')).toMatchObject({unchanged: 2, ignored: 1, changes: []})
  })

  it.each([
    ['is down', [404, notFound], {state: 'down'}],
    ['causes an error', [500, {error: 'Internal Server Error', reason: 'nodedown'}], {}],
  ] as const)('finds a queue that %s in the listing', async (_, [status, body], overrides) => {
    const broker = new FakeBroker('3.10.8')
    broker.addQueue('a').overrides = overrides
    omittedQueues.push({name: 'a', vhost: '/', type: 'classic', ...overrides})
    broker.on(/^GET \/queues\/a$/, () => [status, body])
    const {stdout} = await run('diff', writeDefinitionsFile('queues: [{name: a}]'))
    expect(stdout).toBe('There is nothing to change; 1 unchanged.\n')
  })

  it('finds a queue named .. in the listing', async () => {
    new FakeBroker().addQueue('..')
    expect((await run('diff', writeDefinitionsFile("queues: [{name: '..'}]"))).stdout).toContain('1 unchanged')
  })

  it('has the alias plan', async () => {
    mockBroker([createClassicQueue('a')])
    expect((await run('plan', writeDefinitionsFile('queues: [{name: a}]'))).exitCode).toBe(0)
  })

  it('exits with 64 for an unknown category, before any request', async () => {
    expect((await run('diff', '--only', 'quues', writeDefinitionsFile('queues: []'))).exitCode).toBe(64)
  })

  it('compares two brokers', async () => {
    const queue = {vhost: '/', type: 'classic', durable: true, auto_delete: false, arguments: {}}
    const responses = (names: string[]) => ({
      '/api/vhosts': [{name: '/'}],
      '/api/queues/%2F': names.map((name) => ({...queue, name, messages: 0, consumers: 0})),
    })
    // The last queue is one that another run of rmqctl uses.
    const secondItems = ['both', 'second', 'rmqctl-queue-mjhx0k2a-9f31c2d4']
    mockClusters({blue: responses(['both', 'first']), green: responses(secondItems)})
    const argv = ['--from', 'http://guest:s3cret@blue:15672', '--to', 'http://guest:s3cret@green:15672', '--exit-code']
    const {exitCode, stdout} = await run('diff', ...argv)
    expect({exitCode, changes: stdout.match(/^ {2}[-+~±] .*?(?= {2,}\w+$|$)/gm)}).toEqual({
      exitCode: 2,
      changes: [expect.stringMatching(/\+ queue +first/), expect.stringMatching(/- queue +second/)],
    })
    expect(await run('diff', 'some.yaml', ...argv)).toMatchObject({exitCode: 64})
  })
})

describe.each(['diff', 'apply --dry-run'])('%s of a plan that would fail', (line) => {
  it.each(['string', 'markdown', 'json', 'yaml', 'table', 'csv', 'erlang'])(
    'has the reason in the %s plan',
    async (formatter) => {
      new FakeBroker().on(/^GET \/whoami/, () => [200, {name: 'guest', tags: ['management']}])
      const file = writeDefinitionsFile('policies: [{name: p, pattern: a, definition: {max-length: 5}}]')
      const outcome = await run(...line.split(' '), '--quiet', '--formatter', formatter, file)
      expect(outcome).toMatchObject({exitCode: 77, stdout: expect.stringContaining('policymaker')})
    },
  )

  it('states the reason once on a terminal', async () => {
    new FakeBroker().on(/^GET \/whoami/, () => [200, {name: 'guest', tags: ['management']}])
    const file = writeDefinitionsFile('policies: [{name: p, pattern: a, definition: {max-length: 5}}]')
    const {stdout, stderr} = await withStreams({stdout: {isTTY: true}}).run(...line.split(' '), file)
    expect([stdout.includes('policymaker'), stderr.includes('policymaker')]).toEqual([false, true])
  })

  it('exits with 2 if the broker would reject a change', async () => {
    new FakeBroker()
    const file = writeDefinitionsFile('policies: [{name: p, pattern: a, definition: {ha-mode: all}}]')
    expect(await run(...line.split(' '), file)).toMatchObject({
      exitCode: 2,
      stdout: expect.stringContaining('would fail'),
    })
  })

  it('redacts referenced values in the reason', async () => {
    const broker = new FakeBroker()
    broker.addExchange('north-jobs', 'headers')
    broker.bind('north-jobs', 'a', '', {arguments: {tenant: null}})
    const file = writeDefinitionsFile("exchanges: [{name: '${env:REGION}-jobs', type: topic}]")
    const {stdout} = await runAs('rmqctl', {REGION: 'north'}, ...line.split(' '), file)
    expect(stdout).toMatch(/would fail.*REGION}-jobs/)
  })
})

it('diff --from finds the only queue of the target', async () => {
  useFakeClock()
  const vhosts = {'/api/vhosts': [{name: '/'}]}
  mockClusters({blue: vhosts, green: {...vhosts, '/api/queues/%2F': [createClassicQueue('a')]}})
  const {stdout} = await run(
    'diff',
    '--from',
    'http://guest:s3cret@blue:15672',
    '--to',
    'http://guest:s3cret@green:15672',
  )
  expect(stdout).toMatch(/- queue +a/)
})

it.each([
  ['either cluster', [{name: '/'}]],
  ['the source', [{name: '/'}, {name: 'nope'}]],
])('diff --from and migrate plan fail for a virtual host that does not exist on %s', async (_, targetVhosts) => {
  mockClusters({blue: {'/api/vhosts': [{name: '/'}]}, green: {'/api/vhosts': targetVhosts}})
  const clusters = ['--from', 'http://guest:s3cret@blue:15672', '--to', 'http://guest:s3cret@green:15672']
  const stderr = "Error: virtual host 'nope' does not exist on the source cluster, http://blue:15672.\n"
  expect(await run('diff', ...clusters, '-p', 'nope')).toEqual({exitCode: 65, stdout: '', stderr})
  expect(await runMigrate('plan', '-p', 'nope')).toMatchObject({exitCode: 65, stderr})
})

it.each([
  ['4.2.5', true],
  ['4.3.6', false],
])('diff reports the queue arguments that RabbitMQ %s ignores', async (version, isIgnored) => {
  new FakeBroker(version)
  const {stderr} = await run(
    'diff',
    writeDefinitionsFile('queues: [{name: a, type: quorum, arguments: {x-delayed-retry-min: 5}}]'),
  )
  expect(stderr.includes('x-delayed-retry-min has no effect')).toBe(isIgnored)
})

it.each([
  ['4.3.0', true],
  ['4.3.1', false],
])('diff knows whether RabbitMQ %s rejects the policy keys of delayed retry', async (version, isRejected) => {
  new FakeBroker(version)
  const file = writeDefinitionsFile('policies: [{name: a, pattern: a, definition: {delayed-retry-min: 5}}]')
  expect((await run('diff', file)).stdout.includes('rejects delayed-retry-min')).toBe(isRejected)
})

it.each(['diff', 'apply'])('%s refuses --vhost for a file that covers other virtual hosts', async (command) => {
  new FakeBroker()
  const file = writeDefinitionsFile('{rmqctl: {covers_vhosts: true}, vhosts: [{name: /}, {name: other}], policies: []}')
  expect(await run(command, file, '--prune', '-p', '/')).toMatchObject({
    exitCode: 65,
    stderr: expect.stringContaining('covers other virtual hosts'),
  })
})
