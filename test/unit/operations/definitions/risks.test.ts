import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../../helpers/clock.ts'
import {writeDefinitionsFile} from '../../../helpers/definitions_file.ts'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run, runAs} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeBroker
beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
  broker = new FakeBroker()
})

const apply = (yaml: string, ...flags: string[]) => run('apply', '-p', '/', writeDefinitionsFile(yaml), ...flags)
const toPolicy = (definition: object, pattern = '') => ({
  vhost: '/',
  name: 'p',
  pattern,
  'apply-to': 'all',
  priority: 0,
  definition,
})
const setPolicy = (definition: object, pattern?: string) => broker.policies.set('p', toPolicy(definition, pattern))
const setOperatorPolicy = (definition: object) =>
  broker.on(/^GET \/operator-policies/, () => [200, [toPolicy(definition)]])
/** Runs a function after the plan, when its first change is written. */
const afterPlan = (change: () => unknown) => broker.on(/^PUT \/exchanges/, () => void change())
const firstChange = 'exchanges: [{name: first}]\n'

function addRoute(exchange: string, queue: string) {
  broker.addExchange(exchange, 'fanout')
  broker.addQueue(queue)
  broker.bind(exchange, queue)
}

it('groups risks by cause above the summary, and indents the details of long names alike', async () => {
  const [a, b] = ['billing.invoices.europe-west.retry.priority-1', 'billing.invoices.europe-west.retry.priority-2']
  broker.addQueue(a, createMessages(20))
  broker.addQueue(b, createMessages(5))
  const queues = [a, b].map((name) => ({name, arguments: {'x-max-length': 5}}))
  expect((await apply(JSON.stringify({queues}), '--dry-run')).stdout).toBe(`\
/
  ± queue ${a}
      arguments.x-max-length: none → 5 (cannot change in place)
      moves 20 messages
  ± queue ${b}
      arguments.x-max-length: none → 5 (cannot change in place)
      moves 5 messages
Symbols: + create, ~ change, ± replace (delete and declare again), - delete

Risk of message loss:
  a full queue drops its oldest messages (max-length: none → 5)
      queue ${a}: loses 15 of 20
      queue ${b}: holds 5 messages

2 to replace.
To accept the risks of one queue or exchange, use --allow-data-loss-for <name>.
`)
})

it.each([[[]], [['--dry-run']]])('a refusal with %j states its option and its risk once', async (options) => {
  broker.addQueue('a', createMessages(3))
  const {stdout, stderr} = await apply('rmqctl: {absent: {queues: [{name: a}]}}', ...options)
  expect(stdout).toContain('messages are deleted with their queue')
  expect(stdout).not.toContain('--allow-data-loss')
  expect(stderr).toBe(
    "Error: nothing was changed: the plan needs --allow-data-loss. To avoid the risk to queue 'a', empty it with move_messages or purge_queue.\n",
  )
})

describe('--allow-data-loss-for', () => {
  const limit = `${firstChange}policies: [{name: p, pattern: '', definition: {max-length: 1}}]`
  beforeEach(() => {
    broker.addQueue('a', createMessages(3))
    broker.addQueue('b')
  })

  it('accepts the risks of the named queues, and names the others', async () => {
    broker.addQueue('b', createMessages(3))
    expect(await apply(limit, '--allow-data-loss-for', 'a')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining(
        "the plan needs --allow-data-loss-for=b. To avoid the risk to queue 'b', raise the limit",
      ),
    })
    expect(broker.writes).toEqual([])
    expect(await apply(limit, '--allow-data-loss-for', 'a', '--allow-data-loss-for', 'b')).toMatchObject({exitCode: 0})
  })

  it('does not accept the risk that another queue gets after the plan', async () => {
    afterPlan(() => broker.addQueue('b', createMessages(3)))
    expect(await apply(limit, '--allow-data-loss-for', 'a')).toMatchObject({
      exitCode: 3,
      stdout: expect.stringContaining('the queue "b" would now lose messages'),
    })
    expect(broker.policies.size).toBe(0)
  })

  it('notes a name without a risk, and escapes the names that are missing', async () => {
    broker.addQueue('\x1b[2J', createMessages(3))
    const {stdout, stderr} = await apply(limit, '--allow-data-loss-for', 'typo')
    expect(stderr).toContain('the plan needs --allow-data-loss-for=a and --allow-data-loss-for=')
    expect(stderr).toContain("Note: --allow-data-loss-for 'typo' matches no name")
    expect(stdout + stderr).not.toContain('\x1b')
  })

  it('does not let the named queue push messages out of its dead-letter queue', async () => {
    broker.addQueue('b', createMessages(2), {'x-max-length': 2})
    setPolicy({'dead-letter-exchange': '', 'dead-letter-routing-key': 'b'}, '^a')
    expect(await run('update_policy', 'p', 'max-length=1', '--allow-data-loss-for', 'a')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('the plan needs --allow-data-loss-for=b.'),
    })
  })

  it('does not let a queue that is about to be deleted push messages out of another', async () => {
    broker.addQueue('b', createMessages(2), {'x-max-length': 2})
    setPolicy({'max-length': 1, 'dead-letter-exchange': '', 'dead-letter-routing-key': 'b'}, '^a')
    broker.policies.set('keep', {...toPolicy({'max-length': 100}, '^a'), name: 'keep', priority: 1})
    const yaml = 'rmqctl: {absent: {policies: [{name: keep}], queues: [{name: a}]}}'
    expect((await apply(yaml, '--allow-data-loss-for', 'a')).stderr).toContain('needs --allow-data-loss-for=b.')
  })

  it.each([
    ['dead-letter-exchange', 'a'],
    ['alternate-exchange', 'in'],
  ])('does not let a lost route hide that the new %s fills another queue', async (key, name) => {
    setPolicy({[key]: 'old'}, `^${name}$`)
    broker.addExchange('in', 'direct', name === 'in' ? {policy: 'p'} : {})
    broker.bind('in', 'a', 'other')
    addRoute('old', 'dead')
    broker.addExchange('new', 'direct')
    broker.addQueue('b', createMessages(2), {'x-max-length': 2})
    broker.bind('new', 'b', 'a')
    const {stderr} = await run('update_policy', 'p', `${key}=new`, '--allow-data-loss-for', name)
    expect(stderr).toContain('needs --allow-data-loss-for=b.')
  })

  it('refuses a name that stands for several objects, and accepts their qualified names', async () => {
    setPolicy({'alternate-exchange': 'rest'})
    broker.addExchange('a', 'direct', {policy: 'p'})
    expect(await apply(limit, '--allow-data-loss-for', 'a')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('is ambiguous: use one of queue:%2F/a and exchange:%2F/a'),
    })
    const flags = ['--allow-data-loss-for=queue:%2F/a', '--allow-data-loss-for=exchange:%2F/a']
    expect(await apply(limit.replace(firstChange, ''), ...flags)).toMatchObject({exitCode: 0})
  })
})

it.each([
  'rmqctl: {absent: {policies: [{name: p}]}}',
  'rmqctl: {absent: {exchanges: [{name: rest}]}}',
  'rmqctl: {absent: {queues: [{name: unrouted}]}}',
  'policies: [{name: p, pattern: ^events, definition: {alternate-exchange: typo}}]',
  'policies: [{name: other, pattern: ^events, priority: 1, definition: {max-length: 9}}]',
])('finds that an alternate exchange stops working with %s', async (yaml) => {
  setPolicy({'alternate-exchange': 'rest'}, '^events')
  broker.addExchange('events', 'direct', {policy: 'p'})
  addRoute('rest', 'unrouted')
  const {exitCode, stdout} = await apply(yaml, '--formatter', 'json')
  expect({exitCode, ...JSON.parse(stdout)}).toMatchObject({
    exitCode: 2,
    losses: [{kind: 'exchange', name: 'events', cause: 'alternate-exchange'}],
  })
})

describe('a dead-letter route', () => {
  beforeEach(() => {
    setPolicy({'dead-letter-exchange': 'dlx'}, '^jobs')
    broker.addQueue('jobs')
    addRoute('dlx', 'dead')
  })

  it.each([
    'rmqctl: {absent: {exchanges: [{name: dlx}]}}',
    'rmqctl: {absent: {queues: [{name: dead}]}}',
    'rmqctl: {absent: {queues: [{name: dead}, {name: jobs}]}}',
    'rmqctl: {absent: {bindings: [{source: dlx, destination: dead}]}}',
    'policies: [{name: p, pattern: ^jobs, definition: {dead-letter-exchange: typo}}]',
  ])('stays if messages arrive after the plan of %s', async (yaml) => {
    afterPlan(() => broker.addQueue('jobs', createMessages(3)))
    expect(await apply(firstChange + yaml)).toMatchObject({
      exitCode: 3,
      stdout: expect.stringContaining('the queue "jobs" would now lose messages'),
    })
    expect(broker.writes).toEqual(['PUT /exchanges/first'])
  })

  it('is not interrupted between the deletion of a policy and the replacement that restores it', async () => {
    broker.addQueue('jobs', createMessages(3))
    const yaml =
      'rmqctl: {absent: {policies: [{name: p}]}}\nqueues: [{name: jobs, arguments: {x-dead-letter-exchange: dlx}}]'
    expect(await apply(yaml, '--replace')).toMatchObject({
      exitCode: 2,
      stdout: expect.stringContaining('no longer dead-lettered'),
    })
  })

  it('may lead to a queue that is far below its size limit', async () => {
    setPolicy({'max-length': 100}, '^jobs')
    broker.addQueue('jobs', createMessages(3))
    broker.addQueue('dead', createMessages(1), {'x-max-length-bytes': 1000})
    expect(await run('update_policy', 'p', 'dead-letter-exchange=dlx')).toMatchObject({exitCode: 0})
  })

  it.each([
    [2, 2],
    [3, 0],
  ])('gets expired messages only if its queue has room: with a limit of %i, exits with %i', async (limit, exitCode) => {
    broker.addQueue('dead', createMessages(2), {'x-max-length': limit})
    expect(await run('update_policy', 'p', 'message-ttl=500')).toMatchObject({exitCode})
  })

  it('is complete before a policy points to it', async () => {
    broker.addQueue('jobs', createMessages(3))
    let destinations: string[] = []
    broker.on(/^PUT \/policies/, () => {
      destinations = broker.bindings.map(({destination}) => destination)
    })
    const {exitCode} = await apply(`
exchanges: [{name: new, type: fanout}]
queues: [{name: parked}]
bindings: [{source: new, destination: parked}]
policies:
  - {name: p, pattern: ^jobs, definition: {dead-letter-exchange: new}}
  - {name: cleanup, pattern: ^parked, definition: {expires: 2419200000}}`)
    expect({exitCode, destinations}).toEqual({exitCode: 0, destinations: ['dead', 'parked']})
  })
})

it('finds a loss between the change of a policy and that of an operator policy', async () => {
  broker.addQueue('a', createMessages(3))
  setPolicy({overflow: 'reject-publish'})
  setOperatorPolicy({'max-length': 1})
  const yaml = 'rmqctl: {absent: {policies: [{name: p}], parameters: [{component: operator_policy, name: p}]}}'
  expect(await apply(yaml)).toMatchObject({exitCode: 2, stdout: expect.stringContaining('loses 2 of 3\n')})
})

it('moves a limit from a policy to an argument without the option', async () => {
  broker.addQueue('a', createMessages(3))
  setPolicy({'message-ttl': 60_000}, '^a')
  const yaml = 'rmqctl: {absent: {policies: [{name: p}]}}\nqueues: [{name: a, arguments: {x-message-ttl: 60000}}]'
  expect(await apply(yaml, '--replace')).toMatchObject({exitCode: 0})
})

it('shows the risk of a temporary queue before the first change, and takes it with the option', async () => {
  broker.addQueue('a', createMessages(3))
  broker.addQueue('stays')
  setOperatorPolicy({'message-ttl': 60_000})
  expect(await run('convert_queues', 'a')).toMatchObject({
    exitCode: 2,
    stdout: expect.stringContaining('temporary queue'),
  })
  expect(broker.writes).toEqual([])
  expect(await run('convert_queues', 'a', '--allow-data-loss-for', 'a')).toMatchObject({exitCode: 0})
  expect(broker.getPayloads('a')).toEqual(['m1', 'm2', 'm3'])
})

it('converts a queue whose temporary queue has the same TTL of a day', async () => {
  broker.addQueue('a', createMessages(3))
  broker.addQueue('stays')
  setOperatorPolicy({'message-ttl': 86_400_000})
  expect(await run('convert_queues', 'a')).toMatchObject({exitCode: 0})
})

describe('a new shovel', () => {
  const toFile = (destination: string) =>
    `${firstChange}parameters: [{component: shovel, name: s, value: {src-uri: 'amqp://', src-queue: a, dest-uri: 'amqp://', dest-queue: '${destination}'}}]`
  beforeEach(() => setPolicy({'max-length': 2}, '^b'))

  it('is not created if messages that its destination would drop arrive after the plan', async () => {
    broker.addQueue('a')
    broker.addQueue('b')
    afterPlan(() => broker.addQueue('a', createMessages(3)))
    expect(await apply(toFile('b'))).toMatchObject({
      exitCode: 3,
      stdout: expect.stringContaining('the queue "b" would now lose messages'),
    })
    expect(broker.writes).toEqual(['PUT /exchanges/first'])
  })

  it('reads only the objects that it touches', async () => {
    for (const name of ['a', 'b', 'other']) broker.addQueue(name, createMessages(3))
    await run('diff', '-p', '/', writeDefinitionsFile(toFile('b')))
    expect(broker.requests).toContain('GET /queues/b')
    expect(broker.requests.filter((each) => /^GET \/(queues|exchanges|bindings)$/.test(each))).toEqual([])
  })

  it.each([
    ['the limit in dest-queue-args', 'classic', '{x-max-length: 2}', 2],
    ['the policy of the type in dest-queue-args', 'classic', '{x-queue-type: quorum}', 2],
    ['the policy of the default queue type', 'quorum', '{}', 2],
    ['no policy of another type', 'classic', '{}', 0],
  ])('would declare its destination with %s', async (_, defaultType, args, exitCode) => {
    broker.addQueue('a', createMessages(3))
    broker.on(/^GET \/vhosts$/, () => [
      200,
      {name: '/', default_queue_type: defaultType, metadata: {default_queue_type: defaultType}},
    ])
    const policy = {vhost: '/', name: 'cap', pattern: '^c', priority: 0, definition: {'max-length': 2}}
    broker.policies.set('cap', {...policy, 'apply-to': 'quorum_queues'})
    const file = writeDefinitionsFile(toFile('c').replace('dest-queue:', `dest-queue-args: ${args}, dest-queue:`))
    expect(await run('apply', '-p', '/', '--dry-run', file)).toMatchObject({exitCode})
  })

  it('has the risks of the queue that it would declare, whose name may be a secret', async () => {
    broker.addQueue('a', createMessages(3))
    const reference = ['$', '{env:DESTINATION}'].join('')
    const file = writeDefinitionsFile(toFile(reference))
    const {exitCode, stdout} = await runAs('rmqctl', {DESTINATION: 'b-hunter2'}, 'apply', '-p', '/', file)
    expect({exitCode, stdout}).toEqual({exitCode: 2, stdout: expect.stringContaining(`queue ${reference}`)})
    expect(stdout).not.toContain('hunter2')
  })
})
