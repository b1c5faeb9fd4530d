import {existsSync, readFileSync} from 'node:fs'
import {beforeEach, describe, expect, it} from 'vitest'
import {clock} from '../../../../src/lib/clock.ts'
import type {JsonObject} from '../../../../src/lib/json.ts'
import {selectMatching} from '../../../../src/operations/definitions/plan/affected_state.ts'
import {planQuorumConversion} from '../../../../src/operations/definitions/plan/conversion.ts'
import {type Change, listNeeds, movesMessages} from '../../../../src/operations/definitions/plan/plan.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createMessages} from '../../../helpers/fake_broker.ts'
import {FakeDirectory, fullAccess} from '../../../helpers/fake_directory.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {absent, createPolicy, createShovel, planDefinitions, toFile} from '../../../helpers/plans.ts'
import {createPublishStatistics} from '../../../helpers/replacement.ts'
import {run, runAs} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeDirectory
beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
  broker = new FakeDirectory()
  broker.addQueue('q', createMessages(3))
  broker.addExchange('x', 'direct')
  broker.addUser('web')
})

const quorum = {'x-queue-type': 'quorum'}
const queueReplacement = {queues: [{name: 'q', arguments: {'x-note': 'new'}}]}
const exchangeReplacement = {exchanges: [{name: 'x', type: 'fanout'}]}
const queueDeletion = absent({queues: [{name: 'q'}]})
const fromExchange = createShovel({'src-exchange': 'x', 'src-exchange-key': 'k', 'dest-queue': 'q'})
const fromQueue = createShovel({'src-queue': 'q', 'dest-uri': 'amqp://blue', 'dest-queue': 'copy'})
const setQueue = (args: Record<string, unknown>, overrides = {}) =>
  Object.assign(broker.addQueue('q', [], args), {overrides})
const setTags = (...tags: string[]) => broker.responses.set('/whoami', {name: 'guest', tags})
const setOperatorPolicy = (definition: JsonObject, pattern: string) =>
  broker.responses.set('/operator-policies', [createPolicy(definition, {pattern})])
const listRisks = async (definitions: object) =>
  (await planDefinitions(definitions)).risks.map(({cause, detail = ''}) => `${cause} ${detail}`).join('\n')

type Case = [title: string, arrange: () => unknown, definitions: object, expected: string]

describe('the deletion of a queue with a count of 0', () => {
  it.each<[string, () => unknown]>([
    ['is a stream', () => setQueue({'x-queue-type': 'stream'})],
    ['is down', () => setQueue({}, {state: 'down'})],
    ['has a consumer', () => broker.consumedQueues.add('q')],
    ['may have a consumer that no statistics show', () => broker.disableStatistics()],
  ])('is a risk if it %s', async (_, arrange) => {
    setQueue({})
    expect(await listRisks(queueDeletion)).toBe('')
    arrange()
    expect(await listRisks(queueDeletion)).toContain('deletion')
    expect((await planDefinitions(queueDeletion)).changes.flatMap(listNeeds)).toEqual(['allow-data-loss'])
  })
})

describe('the replacement of a queue that gets dead letters through the default exchange', () => {
  const route = {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'q'}
  it.each<[string, () => unknown]>([
    ['messages', () => broker.addQueue('source', [{payload: 'm'}], route)],
    ['a consumer', () => broker.consumedQueues.add('source')],
    ['a TTL', () => broker.addQueue('source', [], {...route, 'x-message-ttl': 1})],
    [
      'reject-publish-dlx',
      () => broker.addQueue('source', [], {...route, 'x-max-length': 1, 'x-overflow': 'reject-publish-dlx'}),
    ],
  ])('becomes a risk if their source has %s', async (_, arrange) => {
    setQueue({})
    broker.addQueue('source', [], route)
    expect(await listRisks(queueReplacement)).toBe('')
    arrange()
    expect(await listRisks(queueReplacement)).toContain('replacement')
  })

  const addWorkQueue = (args = {}, count = 0) => broker.addQueue('source', createMessages(count), {...route, ...args})
  function addWorker(): void {
    setQueue({})
    addWorkQueue()
    broker.consumedQueues.add('source')
    broker.setConsumer('source', 'web')
  }

  it('blocks the worker of their source instead of taking a risk', async () => {
    addWorker()
    const {risks, changes} = await planDefinitions(queueReplacement)
    expect([risks, changes.flatMap(listNeeds)]).toEqual([[], ['replace', 'disconnect']])
    expect(changes[0]?.effects.blockedUsers).toEqual(['web'])
  })

  it('keeps the old queue if their source gets a message just before its worker is blocked', async () => {
    addWorker()
    broker.on(/^PUT \/user-limits/, () => void addWorkQueue({}, 1))
    broker.on(/^(PUT|DELETE) \/(user-limits|connections)/, () => [204])
    const {stdout} = await run('apply', toFile(queueReplacement), '--replace', '--disconnect')
    expect(stdout).toContain("'source' now has messages")
    expect(broker.writes).not.toContain('DELETE /queues/q')
  })

  const addChannel = (message_stats: object) =>
    broker.responses.set('/vhosts/channels', [{vhost: '/', name: 'c (1)', user: 'other', message_stats}])

  it.each([
    [true, ['web', 'other']],
    [false, ['web']],
  ])('blocks the publishers too if their source has a binding: %s', async (isBound, users) => {
    addWorker()
    broker.addUser('other')
    addChannel({publish: 5})
    if (isBound) broker.bind('x', 'source', 'k')
    const {risks, changes} = await planDefinitions(queueReplacement)
    expect([risks, changes[0]?.effects.blockedUsers]).toEqual([[], users])
  })

  it('blocks those who may write to an active exchange of their source', async () => {
    addWorker()
    broker.addExchange('x', 'direct', createPublishStatistics())
    broker.bind('x', 'source', 'k')
    broker.responses.set('/vhosts/permissions', [{user: 'other', read: '', write: '^x$'}])
    expect((await planDefinitions(queueReplacement)).changes[0]?.effects.blockedUsers).toEqual(['web', 'other'])
  })

  it('stays a risk if their source was peeked at, and a client polls some queue', async () => {
    setQueue({})
    addWorkQueue({}, 2).overrides = {message_stats: {get: 2}}
    addChannel({get: 5})
    expect(await listRisks(queueReplacement)).toContain('may lose the messages dead-lettered')
  })

  it.each<[string, () => unknown, string]>([
    ['a backlog', () => addWorkQueue({}, 2), ''],
    ['a TTL', () => addWorkQueue({'x-message-ttl': 60_000}), ', then add --allow-data-loss'],
    ['a length limit', () => addWorkQueue({'x-max-length': 9}), ', then add --allow-data-loss'],
    ['a delivery limit', () => addWorkQueue({...quorum, 'x-delivery-limit': 5}), ''],
    [
      'a second consumer without a known user',
      () =>
        broker.responses.set(
          '/consumers',
          [{user: 'web'}, {}].map((details) => ({queue: {name: 'source', vhost: '/'}, channel_details: details})),
        ),
      '',
    ],
  ])('stays a risk if a source with a worker has %s', async (_, arrange, advice) => {
    addWorker()
    arrange()
    const {risks} = await planDefinitions(queueReplacement)
    expect(risks).toMatchObject([{name: 'q', remedy: `empty 'source' and stop its clients${advice}`}])
  })

  it.each<[string, () => unknown, object]>([
    ['another source is a delay queue', () => broker.addQueue('delay', createMessages(1), route), {}],
    ['the worker logs in as the caller', () => broker.setConsumer('source', 'guest'), {}],
    ['the plan sets a TTL', () => {}, {policies: [createPolicy({'message-ttl': 1}, {pattern: '^source$'})]}],
  ])('stays a risk in spite of a worker if %s', async (_, arrange, definitions) => {
    addWorker()
    arrange()
    const {risks} = await planDefinitions({...queueReplacement, ...definitions})
    expect(risks).toContainEqual(expect.objectContaining({name: 'q', cause: 'replacement'}))
  })
})

it.each<Case>([
  ['a replaced stream', () => setQueue({'x-queue-type': 'stream'}), queueReplacement, 'deletion'],
  ['a replaced queue that is down', () => setQueue({}, {state: 'down'}), queueReplacement, 'deletion'],
  [
    'a consumer that logs in as the caller',
    () => broker.setConsumer('q', 'guest'),
    queueReplacement,
    'cannot be blocked',
  ],
  [
    'clients that the caller cannot see',
    () => setTags('policymaker'),
    queueReplacement,
    'cannot list their connections',
  ],
  [
    'a temporary queue with a length limit',
    () => setOperatorPolicy({'max-length': 1}, '^rmqctl-'),
    queueReplacement,
    'needs a temporary queue',
  ],
  [
    'a temporary queue with a delivery limit',
    () => setOperatorPolicy({'delivery-limit': 1}, '^rmqctl-'),
    queueReplacement,
    'requeue',
  ],
  [
    'a replaced alternate exchange',
    () => broker.addExchange('main', 'direct', {arguments: {'alternate-exchange': 'x'}}),
    exchangeReplacement,
    'is an alternate exchange',
  ],
  [
    'a deleted shovel that buffers an exchange',
    () => broker.setParameters(fromExchange),
    absent({parameters: [fromExchange]}),
    'shovel',
  ],
  [
    'a stopped shovel that buffers an exchange',
    () => broker.setParameters(fromExchange),
    {...queueReplacement, parameters: [fromExchange]},
    'shovel',
  ],
  [
    'a policy that no longer matches its exchange',
    () =>
      broker.policies.set('p', createPolicy({'alternate-exchange': 'other'}, {pattern: '^x'})) &&
      broker.addExchange('x', 'direct', {policy: 'p'}),
    {policies: [createPolicy({'alternate-exchange': 'other'}, {pattern: '^none'})]},
    'alternate-exchange',
  ],
  [
    'a TTL that a deleted policy has hidden',
    () =>
      broker.policies
        .set('p', createPolicy({'max-length': 9}, {priority: 1}))
        .set('low', createPolicy({'message-ttl': 1}, {name: 'low'})),
    absent({policies: [{name: 'p'}]}),
    'message-ttl',
  ],
  [
    'a limit that a temporary policy hides',
    () =>
      broker.addQueue('full', createMessages(3)) &&
      broker.policies.set('t', createPolicy({'max-length': 9}, {name: 'rmqctl-move-1', priority: 9})),
    {policies: [createPolicy({'max-length': 1}, {pattern: '^full'})]},
    'max-length',
  ],
  [
    'a limit that the operator policy of a migration hides',
    () =>
      broker.addQueue('full', createMessages(3)) &&
      broker.responses.set('/operator-policies', [
        createPolicy({'max-length': 9}, {name: 'rmqctl-migrate-1', priority: 9}),
      ]),
    {parameters: [{component: 'operator_policy', name: 'o', value: {pattern: '^full', definition: {'max-length': 1}}}]},
    'max-length',
  ],
])('a plan shows the risk of %s', async (_, arrange, definitions, expected) => {
  expect(await listRisks(definitions)).toBe('')
  arrange()
  expect(await listRisks(definitions)).toContain(expected)
})

it.each([
  [{'x-expires': 1000}, 'while its clients are blocked'],
  [{'x-max-length': 1}, 'gets the unacknowledged messages'],
])('a plan shows the risk of disconnecting the consumer of a queue with %j', async (args, expected) => {
  broker.addQueue('q', createMessages(3), args)
  broker.setConsumer('q', 'web')
  expect(await listRisks(queueReplacement)).toContain(expected)
})

it.each([{'federation-upstream-pattern': '^b'}, {'federation-upstream-set': 'set'}])(
  'a plan shows the risk of deleting an upstream that an exchange uses through %j',
  async (definition) => {
    const upstream = {component: 'federation-upstream', name: 'blue', value: {uri: 'amqp://blue'}}
    broker.setParameters(upstream, {component: 'federation-upstream-set', name: 'set', value: [{upstream: 'blue'}]})
    expect(await listRisks(absent({parameters: [upstream]}))).toBe('')
    broker.policies.set('p', createPolicy(definition))
    broker.addExchange('x', 'direct', {policy: 'p'})
    expect(await listRisks(absent({parameters: [upstream]}))).toContain('federation')
  },
)

it('a pattern that cannot be evaluated may match any name', () => {
  expect(['(', '^a'].map((pattern) => selectMatching([{pattern}], [{name: 'q'}]))).toEqual([['q'], []])
})

it.each<Case>([
  ['a queue is auto-delete', () => setQueue({}, {auto_delete: true}), queueReplacement, 'an auto-delete queue'],
  [
    'a quorum queue has a single active consumer',
    () => setQueue({...quorum, 'x-single-active-consumer': true}),
    queueReplacement,
    'cannot be proven empty',
  ],
  [
    'a rollback could not restore an argument',
    () => setQueue({key: 'Not UTF-8, base64 is: /w=='}),
    queueReplacement,
    'is binary',
  ],
  [
    'a replica is down',
    () => setQueue(quorum, {members: ['rabbit@two']}) && broker.degrade(),
    queueReplacement,
    'would corrupt the new queue',
  ],
  ['no file could restore a shovel', () => broker.setParameters(fromQueue), queueReplacement, 'no definitions file'],
  ['the name of a user is another endpoint', () => {}, {users: [{name: 'bulk-delete'}]}, 'another endpoint'],
  ['the clients of a queue cannot be listed', () => broker.disableStatistics(), queueReplacement, 'must list clients'],
  ['a user cannot be blocked', () => broker.setConsumer('q', 'ldap'), queueReplacement, 'not an internal user'],
  [
    'the caller could not restore an exchange',
    () => setTags('policymaker'),
    exchangeReplacement,
    'tag to replace exchanges',
  ],
  [
    'the caller could not restore a shovel',
    () => setTags('policymaker') && broker.setParameters(fromQueue),
    {...queueReplacement, parameters: [fromQueue]},
    'tag to restart the shovels',
  ],
  [
    'the caller could not declare the temporary queue',
    () => broker.responses.set('/permissions/guest', {vhost: '/', user: 'guest', ...fullAccess, configure: '^q$'}),
    queueReplacement,
    'lacks permissions',
  ],
])('a plan cannot be applied if %s', async (_, arrange, definitions, expected) => {
  arrange()
  const {exitCode, stderr} = await run('diff', toFile(definitions))
  expect(stderr).toContain(expected)
  expect(exitCode).not.toBe(0)
})

it.each(['diff', 'apply'])('%s does not promise that an option helps if the plan would fail', async (command) => {
  const file = toFile(queueReplacement)
  const {stdout, stderr} = await run(command, file)
  expect(stdout + stderr).toMatch(/(To apply this, add|the plan needs) --replace\./)
  broker.responses.set('/permissions/guest', {vhost: '/', user: 'guest', ...fullAccess, configure: '^q$'})
  expect((await run(command, file)).stdout).toContain(
    'Once the plan can be applied, add --replace.\nApplying this plan would fail',
  )
})

describe('the replacement of a queue', () => {
  const planChange = async () => (await planDefinitions(queueReplacement)).changes[0] as Change
  const setChannel = (fields: object) =>
    broker.responses.set('/vhosts/channels', [{vhost: '/', name: 'c (1)', user: 'web', ...fields}])

  it.each<[string, () => unknown, string[]]>([
    ['a consumer', () => broker.setConsumer('q', 'web'), ['web']],
    [
      'a client that polls',
      () => setQueue({}, {message_stats: {get: 1}}) && setChannel({message_stats: {get: 1}}),
      ['web'],
    ],
    [
      'a publisher to the default exchange',
      () =>
        setChannel({message_stats: {publish: 1}}).set('/exchanges/amq.default', {
          name: '',
          ...createPublishStatistics(),
        }),
      ['web'],
    ],
    [
      'any client if no rates are collected',
      () =>
        setChannel({}).set('/overview', {
          node: 'rabbit@one',
          cluster_name: 'mq',
          rabbitmq_version: '4.2.5',
          rates_mode: 'none',
        }),
      ['web'],
    ],
    ['a consumer of the caller, who is not blocked', () => broker.setConsumer('q', 'guest'), []],
  ])('needs --disconnect for %s', async (_, arrange, blockedUsers) => {
    expect(listNeeds(await planChange())).toEqual(['replace'])
    arrange()
    const change = await planChange()
    expect(listNeeds(change)).toContain('disconnect')
    expect(change.effects.blockedUsers).toEqual(blockedUsers)
  })

  it.each([
    ['has not published', {}, ['replace']],
    ['has published', {publish: 1}, ['replace', 'allow-data-loss']],
  ])('needs no --disconnect for a channel of the caller that %s', async (_, stats, needs) => {
    setChannel({user: 'guest', message_stats: stats})
    broker.responses.set('/exchanges/amq.default', {name: '', ...createPublishStatistics()})
    expect(listNeeds(await planChange())).toEqual(needs)
  })

  const setLastPublish = (findTime: () => number) => {
    broker.responses.delete('/exchanges/amq.default')
    broker.on(/^GET \/exchanges\/amq.default/, () => [200, {name: '', ...createPublishStatistics(findTime())}])
  }

  it.each([
    [590, ['web']],
    [610, undefined],
  ])('%i seconds after a publish to the default exchange, blocks %j', async (age, blockedUsers) => {
    const patterns = {guest: '.*', web: '^amq\\.default$', named: '^x$', reader: ''}
    const grants = Object.entries(patterns).map(([user, write]) => ({user, write, read: ''}))
    broker.responses.set('/vhosts/permissions', grants)
    setChannel({user: 'named', message_stats: {publish: 1}})
    setLastPublish(() => clock.now() - age * 1000)
    expect((await planChange()).effects.blockedUsers).toEqual(blockedUsers)
  })

  it.each([
    ['', false, true, true],
    ['--allow-data-loss', false, false, false],
    ['--allow-data-loss', true, true, true],
    ['--allow-data-loss --disconnect', false, false, true],
  ])(
    'with "%s", and a publisher that is connected: %s, needs --disconnect: %s',
    async (flags, isConnected, isRefused, blocks) => {
      broker.responses.set('/vhosts/permissions', [{user: 'web', write: '.*', read: ''}])
      if (isConnected) setChannel({user: 'web', message_stats: {publish: 1}})
      setLastPublish(() => clock.now() - 60_000)
      const outcome = await run('apply', toFile(queueReplacement), '--replace', ...flags.split(' ').filter(Boolean))
      expect(/needs --disconnect.*last ten minutes/s.test(outcome.stderr)).toBe(isRefused)
      expect(outcome.stdout.includes('blocks clients of web')).toBe(blocks)
    },
  )

  it('reaches no delivery limit by blocking publishers', async () => {
    setQueue(quorum)
    broker.policies.set('p', createPolicy({'delivery-limit': -1}, {name: 'p', pattern: '^q$'}))
    broker.responses.set('/vhosts/permissions', [{user: 'web', write: '.*', read: ''}])
    setLastPublish(() => clock.now() - 60_000)
    const undo = {queues: [{name: 'q', type: 'classic'}], ...absent({policies: [{name: 'p'}]})}
    expect(await listRisks(undo)).toBe('')
    broker.setConsumer('q', 'web')
    expect(await listRisks(undo)).toContain('delivery-limit')
  })

  it('is a risk if the default exchange stays in use, and nobody can be blocked', async () => {
    let end = clock.now()
    setLastPublish(() => Math.min(end, clock.now()))
    expect(await listRisks(queueReplacement)).toBe('')
    end = Number.POSITIVE_INFINITY
    expect(await listRisks(queueReplacement)).toContain('still has publishers that cannot be blocked')
  })

  it.each([
    [[10, 30, 50], true],
    [[45, 65, 85], false],
    [[100, 300], true],
    [[10], false],
    [[2, 6, 12, 16], false],
  ])('after publishes %j seconds ago, is a risk if nobody can be blocked: %s', async (ages, isRisk) => {
    const times = ages.map((age) => clock.now() - age * 1000)
    broker.responses.delete('/exchanges/amq.default')
    broker.on(/^GET \/exchanges\/amq.default/, () => [200, {name: '', ...createPublishStatistics(...times)}])
    expect((await listRisks(queueReplacement)).includes('longest pause')).toBe(isRisk)
    broker.responses.set('/vhosts/permissions', [{user: 'web', write: '.*', read: ''}])
    expect(await listRisks(queueReplacement)).toBe('')
  })

  it('is a risk if the caller cannot list who may write to the active default exchange', async () => {
    setTags('policymaker', 'monitoring')
    expect(await listRisks(queueReplacement)).toBe('')
    setLastPublish(() => clock.now() - 60_000)
    expect(await listRisks(queueReplacement)).toContain('only an administrator can block')
  })

  it.each([
    ['/queues/q', ['web'], false],
    ['/amq/queue/q', ['web'], false],
    [null, ['web'], true],
    ['/exchanges/%78/key', undefined, true],
    ['/exchanges/y', undefined, false],
    ['/management', undefined, false],
  ])('with an AMQP 1.0 publisher to %s, blocks %j', async (address, blockedUsers, usesExchange) => {
    broker.responses
      .set('/vhosts/connections', [{name: 'c', vhost: '/', user: 'web', protocol: 'AMQP 1-0'}])
      .set('/connections/c/sessions', [{outgoing_links: [], incoming_links: [{target_address: address}]}])
    expect((await planChange()).effects.blockedUsers).toEqual(blockedUsers)
    expect((await listRisks(exchangeReplacement)).includes('AMQP 1.0 publishers')).toBe(usesExchange)
  })

  it.each([
    ['x', true],
    ['amq.topic', false],
  ])('with %s as mqtt.exchange, is a risk for the exchange: %s', async (name, isRisk) => {
    broker.responses.set('/config/effective', Buffer.from(`[{rabbitmq_mqtt,[{exchange,<<"${name}">>}]}]`))
    expect((await listRisks(exchangeReplacement)).includes('MQTT publishers')).toBe(isRisk)
  })

  it.each([
    ['web', true],
    ['other', false],
  ])('with a QoS 0 subscription of user %s, is a risk: %s', async (user, isRisk) => {
    broker.setConsumer('q', 'web')
    broker.addQueue('mqtt-subscription-aqos0').overrides = {exclusive: true, owner_pid_details: {name: 'c'}}
    broker.responses.set('/vhosts/connections', [{name: 'c', vhost: '/', user, protocol: 'MQTT 5-0'}])
    expect((await listRisks(queueReplacement)).includes('temporary subscription')).toBe(isRisk)
  })

  it.each([
    ['^celery$', true],
    ['.*', false],
  ])('with Celery tasks and the write pattern %s, is a risk: %s', async (write, isRisk) => {
    broker.responses.set('/vhosts/permissions', [{vhost: '/', user: 'web', read: '.*', write}])
    expect(await listRisks(queueReplacement)).toBe('')
    broker.addExchange('celery', 'direct')
    broker.bind('celery', 'q', 'celery')
    expect((await listRisks(queueReplacement)).includes('Celery tasks')).toBe(isRisk)
  })

  it.each<[string, () => unknown]>([
    ['messages', () => setQueue({}, {messages: 1})],
    ['a count that may be stale', () => setQueue(quorum)],
    ['a binding', () => broker.bind('x', 'q')],
  ])('expects to move messages if it has %s', async (_, arrange) => {
    setQueue({})
    expect(movesMessages(await planChange())).toBe(false)
    arrange()
    expect(movesMessages(await planChange())).toBe(true)
  })
})

describe('files', () => {
  const forCluster = (cluster: string) => ({rmqctl: {cluster}, exchanges: [{name: 'new'}]})

  it.each<[string, object[], string[], string]>([
    ['are for another cluster', [forCluster('staging')], [], 'the files are for the cluster'],
    ['are for different clusters', [forCluster('staging'), forCluster('mq')], [], 'another file is for the cluster'],
    [
      'are an export of an unnamed virtual host',
      [{rabbitmq_version: '4.2.5', queues: [{name: 'new'}]}],
      [],
      'specify the target with --vhost',
    ],
    ['delete an object outside of --vhost', [absent({users: [{name: 'web'}]})], ['-p', '/'], '--vhost does not allow'],
    [
      'hide a foreign URI behind an escaped reference',
      [{parameters: [createShovel({'src-uri': 'amqp:///other', 'src-queue': `$\${x}`})]}],
      ['-p', '/'],
      'leads to another virtual host',
    ],
    [
      'take a pattern from an empty variable',
      [{policies: [createPolicy({'max-length': 9}, {pattern: `^\${env:PREFIX}`})]}],
      [],
      'PREFIX is empty',
    ],
    [
      'are an export with a reference as a password',
      [{rabbitmq_version: '4.2.5', users: [{name: 'web', password: `\${env:WEB}`}]}],
      [],
      'not interpolated in exports',
    ],
  ])('are refused if they %s', async (_, files, flags, expected) => {
    expect((await runAs('rmqctl', {PREFIX: ''}, 'apply', ...files.map(toFile), ...flags)).stderr).toContain(expected)
    expect(broker.writes).toEqual([])
  })

  it('are applied to the cluster that they name', async () => {
    expect(await run('apply', toFile(forCluster('mq')))).toMatchObject({exitCode: 0})
  })

  it('do not count as applied if the broker accepts a change without making it', async () => {
    broker.accept(/^PUT/)
    expect(await run('apply', toFile(forCluster('mq')))).toMatchObject({exitCode: 3})
  })
})

describe('--expect', () => {
  const limit = {policies: [createPolicy({'max-length': 1})]}

  it.each([
    ['the reviewed plan', {}, 0],
    ['another format', {format: 2}, 65],
    ['another cluster', {cluster: 'staging'}, 2],
    ['other changes', {changes: []}, 2],
    ['a plan without the risk', {losses: []}, 2],
  ])('with %s', async (_, fields, exitCode) => {
    const reviewed = JSON.parse((await run('diff', toFile(limit), '--json')).stdout)
    expect(
      await run('apply', toFile(limit), '--allow-data-loss', '--expect', toFile({...reviewed, ...fields})),
    ).toMatchObject({exitCode})
    expect(broker.policies.has('p')).toBe(exitCode === 0)
  })

  it('refuses a plan that has become incompatible with a client', async () => {
    const file = toFile({queues: [{name: 'q', type: 'quorum'}]})
    broker.setConsumer('q', 'web', {exclusive: true})
    broker.responses.set('/vhosts/connections', [
      {name: 'c', vhost: '/', user: 'web', type: 'network', protocol: 'AMQP 0-9-1'},
    ])
    const reviewed = JSON.parse((await run('diff', file, '--json')).stdout)
    reviewed.changes[0].behaviour = []
    const flags = ['--replace', '--disconnect', '--expect', toFile(reviewed)]
    expect((await run('apply', file, ...flags)).stderr).toContain('needs --ignore-clients')
    expect((await run('apply', file, ...flags, '--ignore-clients')).stderr).toContain('differs from the --expect file')
  })
})

it('a user who cannot see topic permissions deletes a topic exchange without a risk', async () => {
  broker.addExchange('x', 'topic')
  broker.responses.set('/feature-flags', [{name: 'khepri_db', state: 'enabled'}])
  setTags('policymaker')
  expect(await planDefinitions(absent({exchanges: [{name: 'x'}]}))).toMatchObject({
    changes: [{action: 'delete'}],
    risks: [],
  })
})

describe('--undo-file', () => {
  it('has the deleted objects, and those that the broker deletes with them', async () => {
    const grant = {vhost: '/', user: 'guest', exchange: 'x', write: '', read: ''}
    broker.bind('x', 'q')
    broker.addVhost('old')
    broker.responses
      .set('/vhosts/topic-permissions', [grant])
      .set('/policies/old', [createPolicy({expires: 1}, {vhost: 'old'})])
    const file = toFile(absent({exchanges: [{name: 'x'}], users: [{name: 'web'}], vhosts: [{name: 'old'}]}))
    await run('apply', file, '--undo-file', `${file}.json`)
    expect(existsSync(`${file}.json`)).toBe(true)
    expect(JSON.parse(readFileSync(`${file}.json`, 'utf8'))).toMatchObject({
      exchanges: [{name: 'x'}],
      bindings: [{source: 'x'}],
      topic_permissions: [grant],
      permissions: [{user: 'web'}],
      policies: [{vhost: 'old'}],
    })
  })

  it('does not replace the file of an earlier run', async () => {
    const undoFile = toFile({})
    expect(await run('apply', toFile({exchanges: [{name: 'new'}]}), '--undo-file', undoFile)).toMatchObject({
      exitCode: 65,
    })
    expect([readFileSync(undoFile, 'utf8'), broker.writes]).toEqual(['{}', []])
  })
})

it('a conversion omits the queues of clients, of plugins and of rmqctl', async () => {
  broker.addQueue('exclusive').overrides = {exclusive: true}
  broker.addQueue('transient').overrides = {durable: false}
  for (const name of ['mqtt-subscription-a', 'rmqctl-move-1']) broker.addQueue(name)
  const selection = {includes: () => true, includesVhost: () => true}
  const {definitions} = await planQuorumConversion(connectToMock(), {
    vhosts: ['/'],
    names: [],
    selection,
    ignoresClients: false,
  })
  expect(definitions.queues).toMatchObject([{name: 'q'}])
})

describe('a policy that a conversion leaves unused', () => {
  async function convert(...args: string[]): Promise<string> {
    broker.addQueue('other')
    const {exitCode, stdout, stderr} = await run('convert_queues', 'q', ...args)
    expect(exitCode, stdout + stderr).toBe(0)
    return stderr
  }
  const setPolicy = (name: string, fields: object) =>
    broker.policies.set(name, createPolicy({'max-length': 9}, {name, 'apply-to': 'queues', pattern: '^q', ...fields}))

  it.each([
    ['limit', 'rmqctl clear_policy -p / limit\n'],
    ['--url', 'rmqctl clear_policy -p / -- --url\n'],
  ])('is named with the command that clears it, but not before the conversion: %s', async (name, command) => {
    setPolicy(name, {})
    expect(await convert('--dry-run')).not.toContain('Note:')
    const stderr = await convert()
    expect(stderr).toContain(command)
    expect(stderr).toContain('add the new policies to your definitions files')
    expect(broker.policies.has(name)).toBe(true)
  })

  it.each<[string, object, () => unknown]>([
    ['another queue', {}, () => broker.addQueue('q2')],
    ['an exchange', {'apply-to': 'all'}, () => broker.addExchange('qx', 'direct', {policy: 'limit'})],
    ['the new queue', {definition: {'delivery-limit': 5, 'max-length': 9}}, () => {}],
  ])('is not named while %s uses it', async (_, fields, arrange) => {
    setPolicy('limit', fields)
    arrange()
    expect(await convert()).not.toContain('clear_policy')
    expect(broker.queues.get('q')?.type).toBe('quorum')
  })
})
