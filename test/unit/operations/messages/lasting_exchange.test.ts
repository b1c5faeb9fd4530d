import {beforeEach, describe, expect, it} from 'vitest'
import {findLastingExchanges, listLastingNames} from '../../../../src/model/lasting_exchanges.ts'
import {Routing} from '../../../../src/model/routing.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {writeDefinitionsFile} from '../../../helpers/definitions_file.ts'
import {accessRefused, createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run, runAs} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeBroker
beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
  broker = new FakeBroker()
  broker.addQueue('failed', createMessages(1, {'x-last-death-queue': 'jobs', 'x-last-death-reason': 'rejected'}))
  broker.addQueue('jobs', [], {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'failed'})
  broker.addQueue('spy')
})

const [, fallback = ''] = listLastingNames('jobs')
const listDestinations = (exchange: string) =>
  broker.bindings.filter(({source}) => source === exchange).map(({destination}) => destination)

function addLasting(name: string, ...queues: string[]): void {
  broker.addExchange(name, 'fanout', {auto_delete: true})
  for (const queue of queues) broker.bind(name, queue)
}

const move = (...options: string[]) => run('move_messages', 'failed', 'jobs', ...options)
const backup = JSON.stringify({queue: 'jobs', exchange: 'gone', routing_key: 'job', payload: 'm1'})
const operations = {
  'a move': move,
  'a requeue': (...options: string[]) => run('requeue_messages', 'failed', ...options),
  'a restore': (...options: string[]) => run('publish_message', '--from', writeDefinitionsFile(backup), ...options),
  'a conversion': (...options: string[]) => {
    broker.addQueue('jobs', createMessages(1))
    return run('convert_queues', 'jobs', ...options)
  },
}

describe.each(Object.entries(operations))('%s', (_, operate) => {
  it.each<[string, () => void, string]>([
    ['is new', () => {}, 'jobs.rmqctl'],
    ['exists', () => addLasting('jobs.rmqctl', 'jobs'), 'jobs.rmqctl'],
    ['was left unbound', () => addLasting('jobs.rmqctl'), 'jobs.rmqctl'],
    ['also leads to another queue', () => addLasting('jobs.rmqctl', 'jobs', 'spy'), fallback],
    ['has become free since an earlier move', () => addLasting(fallback, 'jobs'), fallback],
    ['has another type', () => broker.addExchange('jobs.rmqctl', 'direct', {auto_delete: true}), fallback],
    ['would outlast the queue', () => broker.addExchange('jobs.rmqctl', 'fanout'), fallback],
  ])(
    'keeps an exchange that leads only to the queue, without a note: QUEUE.rmqctl %s',
    async (_, arrange, exchange) => {
      arrange()
      const {exitCode, stdout, stderr} = await operate()
      expect([exitCode, (stdout + stderr).includes('.rmqctl')]).toEqual([0, false])
      expect(broker.queues.get('jobs')?.messages).toMatchObject([{payload: 'm1', exchange}])
      expect(listDestinations(exchange)).toEqual(['jobs'])
      expect([broker.getPayloads('spy'), broker.leftovers]).toEqual([[], []])
    },
  )

  it('changes nothing if other exchanges have both names', async () => {
    for (const name of listLastingNames('jobs')) addLasting(name, 'spy')
    expect(await operate()).toMatchObject({exitCode: 65, stderr: expect.stringContaining(fallback)})
    expect(broker.writesBesidesSample).toEqual([])
  })

  it('warns before the change of exactly the consumers that could not republish', async () => {
    const grants = [
      {user: 'exact', read: '^jobs$', write: '^jobs$'},
      {user: 'prefix', read: '^jobs', write: '^jobs'},
      {user: 'reader', read: '.*', write: '^$'},
      {user: 'publisher', read: '', write: '^jobs$'},
      {user: 'other', read: '^mails', write: '^mails'},
    ]
    broker.on(/^GET \/vhosts\/permissions/, () => [200, grants.map((grant) => ({...grant, vhost: '/'}))])
    const {stderr} = await operate('--dry-run')
    expect(stderr.match(/user '.*?rmqctl'/g)).toEqual([
      "user 'exact' may consume the messages, but not write to 'jobs.rmqctl'",
    ])
    expect(broker.writes).toEqual([])
  })
})

describe('the lasting exchange', () => {
  it.each(['amq.gen-1', 'amq', 'q'.repeat(249), '🐇'.repeat(63)])(
    'has a name that the broker accepts for %s',
    (queue) => {
      const [name] = listLastingNames(queue)
      expect(name).toMatch(/^(?!amq\.).*\.rmqctl$/)
      expect(Buffer.byteLength(name)).toBeLessThanOrEqual(255)
      expect(listLastingNames(`${queue}2`)).not.toContain(name)
    },
  )

  it('is not declared if there is nothing to move', async () => {
    expect(await run('move_messages', 'spy', 'jobs')).toMatchObject({exitCode: 0})
    expect(broker.writes).toEqual([])
  })

  it('is deleted again if it cannot be bound', async () => {
    broker.on(/^POST \/bindings/, () => accessRefused)
    expect(await move()).toMatchObject({exitCode: 77})
    expect([...broker.exchanges.keys()]).toEqual([])
  })

  it('gets no further shovel once it leads to another queue', async () => {
    broker.addQueue('failed', createMessages(1001))
    broker.once(/^GET \/parameters\/shovel\/rmqctl/, () => broker.bind('jobs.rmqctl', 'spy'))
    expect(await move()).toMatchObject({exitCode: 3})
    expect(['failed', 'spy'].map(broker.getPayloads)).toEqual([['m1001'], []])
  })

  it('is explained to a user who cannot list permissions, while it is new', async () => {
    broker.on(/^GET \/whoami/, () => [200, {name: 'guest', tags: ['policymaker']}])
    expect(await move()).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining("write permission on 'jobs.rmqctl'"),
    })
    broker.addQueue('failed', createMessages(2, {'x-last-death-queue': 'jobs'}))
    expect(await move('--count', '1')).toMatchObject({exitCode: 0, stderr: ''})
    expect((await operations['a requeue']()).stderr).not.toContain('write permission')
  })

  it('stops a conversion before any message is moved if an external user may not declare it', async () => {
    broker.on(/^GET \/whoami/, () => [200, {name: 'guest', tags: ['administrator'], is_internal_user: false}])
    broker.on(/^PUT \/exchanges\/jobs.rmqctl/, () => accessRefused)
    expect(await operations['a conversion']()).toMatchObject({stdout: expect.stringContaining('1 failed')})
    expect([broker.startedShovels, broker.getPayloads('jobs')]).toEqual([[], ['m1']])
  })

  it('stops a conversion before any change if the permissions exclude it', async () => {
    broker.on(/^GET \/permissions/, () => [200, {vhost: '/', configure: '^(jobs$|rmqctl-)', write: '.*', read: '.*'}])
    expect(await operations['a conversion']()).toMatchObject({exitCode: 77})
    expect(broker.writes).toEqual([])
  })

  it.each([
    [['jobs'], 0],
    [['jobs', 'spy'], 3],
  ])('is ignored by plans only while it leads to its queue alone: %j', async (queues, ignored) => {
    addLasting('jobs.rmqctl', ...queues)
    const {stdout} = await run(
      'diff',
      '--prune',
      '--formatter',
      'json',
      writeDefinitionsFile('rmqctl: {vhost: /}\nexchanges: []\nbindings: []'),
    )
    expect(JSON.parse(stdout)).toMatchObject({changes: [], ignored})
  })

  it('does not reveal a queue name that a file takes from a variable', async () => {
    broker.addQueue('tenant-4711', createMessages(1))
    broker.on(/^GET \/vhosts\/permissions/, () => [200, [{vhost: '/', user: 'app', read: '.*', write: '^events$'}]])
    const file = writeDefinitionsFile(`queues: [{name: "\${env:QUEUE}", type: quorum}]`)
    const options = ['--replace', '--allow-env', 'QUEUE']
    const {stdout, stderr} = await runAs('rmqctl', {QUEUE: 'tenant-4711'}, 'apply', file, ...options)
    expect(stderr).toContain(`not write to '\${env:QUEUE}.rmqctl'`)
    expect(stdout + stderr).not.toContain('4711')
  })

  it('is unchanged for a file that lists it, such as an export', async () => {
    addLasting('jobs.rmqctl', 'jobs')
    const file = writeDefinitionsFile(`
exchanges: [{name: jobs.rmqctl, type: fanout, auto_delete: true}]
bindings: [{source: jobs.rmqctl, destination: jobs}]`)
    expect((await run('diff', '--prune', file)).stdout).toContain('There is nothing to change; 2 unchanged.')
  })

  it('says nothing about the routing keys of its queue, unless another exchange routes to it', () => {
    const exchanges = [{name: 'jobs.rmqctl', type: 'fanout', auto_delete: true, arguments: {}}]
    const own = {
      source: 'jobs.rmqctl',
      destination: 'jobs',
      destination_type: 'queue',
      routing_key: '',
      arguments: {},
    } as const
    const incoming = {...own, source: 'events', destination: 'jobs.rmqctl', destination_type: 'exchange'} as const
    expect(new Routing({exchanges, bindings: [own], policies: []}).listBoundMessages('jobs')).toEqual([])
    expect(findLastingExchanges({exchanges, bindings: [own, incoming]})).toEqual(new Set())
  })
})

it.each([
  [0, true],
  [0, false],
  [2, true],
  [2, false],
])('gives a replaced queue the exchange only if messages return: %i, internal user: %s', async (count, isInternal) => {
  broker.on(/^GET \/whoami/, () => [200, {name: 'guest', tags: ['administrator'], is_internal_user: isInternal}])
  broker.addQueue('weekly', createMessages(count))
  broker.addExchange('reports', 'fanout')
  broker.bind('reports', 'weekly')
  const file = writeDefinitionsFile('queues: [{name: weekly, type: quorum}]')
  expect(await run('apply', '--replace', file)).toMatchObject({exitCode: 0, stderr: ''})
  expect(broker.exchanges.has('weekly.rmqctl')).toBe(count > 0)
})
