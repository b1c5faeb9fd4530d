import {beforeEach, describe, expect, it, vi} from 'vitest'
import {useFakeClock} from '../../../helpers/clock.ts'
import {accessRefused, createMessages} from '../../../helpers/fake_broker.ts'
import {FakeDirectory} from '../../../helpers/fake_directory.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {createPolicy} from '../../../helpers/plans.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeDirectory
beforeEach(() => {
  useFakeClock()
  broker = new FakeDirectory()
  broker.addQueue('tmp')
})

const quorum = {'x-queue-type': 'quorum'}
const remove = (...argv: string[]) => run(...argv, '--match', '^tmp', '--yes', '--retries', '1')
const connection = {name: 'tmp', vhost: '/', node: 'rabbit@one', type: 'network', protocol: 'AMQP 0-9-1', user: 'a'}

describe.each<[string, string[], (value: string) => unknown]>([
  ['delete_queue', ['--where', 'policy=a'], (policy) => Object.assign(broker.addQueue('tmp').overrides, {policy})],
  ['purge_queue', ['--where', 'policy=a'], (policy) => Object.assign(broker.addQueue('tmp').overrides, {policy})],
  ['delete_exchange', ['--where', 'type=a'], (type) => broker.addExchange('tmp', type)],
  ['delete_user', ['--where', 'tags=a'], (tag) => broker.addUser('tmp', [tag])],
  [
    'delete_vhost',
    ['--where', 'description=a'],
    (description) => Object.assign(broker.vhosts[1] ?? broker.addVhost('tmp'), {description}),
  ],
  [
    'clear_policy',
    ['--where', 'pattern=a'],
    (pattern) => broker.policies.set('tmp', createPolicy({}, {name: 'tmp', pattern})),
  ],
  [
    'close_connection',
    ['bye', '--where', 'user=a'],
    (user) => broker.responses.set('/connections', [{...connection, user}]).set('/connections/tmp', connection),
  ],
])('%s, when its request is held up,', (command, args, setValue) => {
  it.each([
    ['repeats it for an object that still matches', 'a', 2],
    ['keeps an object that no longer matches', 'b', 1],
  ])('%s', async (_, value, requestCount) => {
    setValue('a')
    broker.holdUp(/^DELETE/, () => setValue(value))
    broker.accept(/^DELETE/)
    expect(await remove(command, ...args)).toMatchObject({exitCode: 0})
    expect(broker.writes).toHaveLength(requestCount)
  })
})

describe('a selection of queues', () => {
  it('says once that a value has the wrong type for its column', async () => {
    const {stderr} = await remove('delete_queue', '--where', 'durable=yes')
    expect(stderr.match(/^Note: .*/gm)).toEqual(['Note: durable is true or false, so durable=yes selects nothing.'])
    expect(broker.writes).toEqual([])
  })

  it('excludes exclusive queues', async () => {
    broker.addQueue('tmp.reply').overrides = {exclusive: true}
    await remove('delete_queue')
    expect(broker.writes).toEqual(['DELETE /queues/tmp'])
  })

  it.each([['--where', 'messages=0'], ['--if-empty']])(
    'by %s needs --allow-data-loss if a count of 0 may be stale',
    async (...flags) => {
      broker.addQueue('tmp.stream', [], {'x-queue-type': 'stream'})
      expect(await remove('delete_queue', ...flags)).toMatchObject({exitCode: 2})
      expect(broker.writes).toEqual([])
      await remove('delete_queue', ...flags, '--allow-data-loss')
      expect(broker.queues.size).toBe(0)
    },
  )

  it.each([
    [['tmp.a'], /Raft state.* 'tmp.a' may hold .* include it, .* exclude it\./],
    [['tmp.a', 'tmp.b'], /'tmp.a' and 'tmp.b' may hold .* include them, /],
  ])('is refused with the names of the quorum queues %j, whose Raft state is unknown', async (names, message) => {
    broker.on(/status$/, () => [500])
    for (const name of names) broker.addQueue(name, [], quorum)
    expect((await remove('delete_queue', '--if-empty')).stderr).toMatch(message)
  })

  it.each([
    ['messages=0', () => broker.addQueue('tmp', createMessages(1))],
    ['consumers=0', () => broker.consumedQueues.add('tmp')],
  ])('by %s has the broker check that too', async (condition, use) => {
    broker.on(/^DELETE/, () => void use())
    expect((await remove('delete_queue', '--where', condition)).stdout).toContain('it now has')
    expect(broker.queues.has('tmp')).toBe(true)
  })

  it('keeps a queue that has become a quorum queue', async () => {
    broker.holdUp(/^DELETE/, () => broker.addQueue('tmp', [], quorum))
    expect((await remove('delete_queue', '--where', 'messages=0')).stdout).toContain('it was redeclared')
    expect(broker.queues.has('tmp')).toBe(true)
  })

  it('counts a queue as deleted that another client has deleted', async () => {
    broker.holdUp(/^DELETE/, () => broker.queues.clear())
    expect((await remove('delete_queue')).stdout).toContain('1 queue was deleted')
    expect(broker.writes).toHaveLength(1)
  })

  it.each([
    ['no longer matches', () => Object.assign(broker.addQueue('tmp.z').overrides, {durable: false}), 0],
    ['cannot be read again', () => broker.on(/^GET \/queues/, () => accessRefused), 3],
  ])('keeps a queue that %s after slow deletions', async (_, change, exitCode) => {
    for (const suffix of [...Array(40).keys(), 'z']) broker.addQueue(`tmp.${suffix}`)
    broker.once(/^DELETE/, () => {
      change()
      vi.advanceTimersByTime(1000)
    })
    expect(await remove('delete_queue', '--where', 'durable=true')).toMatchObject({exitCode})
    expect(broker.queues.has('tmp.z')).toBe(true)
  })

  it('does not compare a text with a number', async () => {
    expect((await remove('delete_queue', '--where', 'type<=0')).stdout).toContain('No queues match')
  })

  it.each([
    [['--force'], 'applies to a single queue'],
    [['orders'], 'cannot be combined with a name'],
    [['amqp://a:s3cret@mq'], 'cannot be combined with a name'],
  ])('cannot be combined with %j', async (args, reason) => {
    expect(await remove('delete_queue', ...args)).toMatchObject({exitCode: 64, stderr: expect.stringContaining(reason)})
  })

  it('fails in a virtual host that does not exist', async () => {
    expect((await remove('delete_queue', '-p', 'typo')).stderr).toContain("'typo' does not exist")
  })

  it.each([{state: 'down'}, {type: 'stream'}])('does not purge a queue with %j', async (overrides) => {
    broker.addQueue('tmp').overrides = overrides
    expect(await remove('purge_queue')).toMatchObject({exitCode: 69})
    expect(broker.writes).toEqual([])
  })
})

describe.each(['delete_queue', 'purge_queue'])('%s --all-vhosts', (command) => {
  it.each([
    [['tmp'], 'does not accept a name'],
    [['--match', '^tmp', '-p', 'a'], 'mutually exclusive'],
    [['--match', ''], 'matches every name'],
  ])('refuses %j', async (argv, reason) => {
    const outcome = await run(command, '--all-vhosts', '--yes', ...argv)
    expect(outcome).toMatchObject({exitCode: 64, stderr: expect.stringContaining(reason)})
    expect(broker.requests).toEqual([])
  })

  it('checks each queue again in its own virtual host after a slow listing, and reads no other', async () => {
    const queue = {name: 'tmp', type: 'classic', state: 'running', messages: 0, durable: true}
    const all = [...['a', 'b'].map((vhost) => ({...queue, vhost})), {...queue, name: 'other', vhost: 'c'}]
    broker.responses.set('/queues', all)
    for (const each of all) {
      broker.addVhost(each.vhost)
      broker.responses.set(`/queues/${each.vhost}`, [each])
      broker.responses.set(`/queues/${each.vhost}/tmp`, {...each, durable: each.vhost === 'b'})
    }
    vi.spyOn(broker.responses, 'get').mockImplementation((path) => {
      if (path === '/queues/a') vi.advanceTimersByTime(3000)
      return Map.prototype.get.call(broker.responses, path)
    })
    broker.accept(/^DELETE/)
    const {stdout} = await remove(command, '--all-vhosts', '--where', 'durable=true')
    expect(stdout).toContain('(it no longer matches):\n  tmp in vhost a\n')
    expect(broker.writes).toEqual([expect.stringMatching(/^DELETE \/queues\/b\/tmp/)])
    expect(broker.requests).not.toContain('GET /queues/c')
  })
})

describe.each([
  ['delete_exchange', 'exchanges'],
  ['clear_policy', 'policies'],
])('%s --all-vhosts', (command, resource) => {
  beforeEach(() => {
    const item = {name: 'tmp', type: 'direct', pattern: 'a', definition: {}}
    const all = [...['a', 'b'].map((vhost) => ({...item, vhost})), {...item, name: 'other', vhost: 'c'}]
    broker.responses.set(`/${resource}`, all)
    for (const each of all) {
      broker.addVhost(each.vhost)
      broker.responses.set(`/${resource}/${each.vhost}/${each.name}`, each)
      broker.responses.set(`/vhosts/${each.vhost}/topic-permissions`, [])
    }
    broker.accept(/^DELETE/)
  })

  it.each([
    [[], ['a', 'b']],
    [['--where', 'vhost!=a'], ['b']],
    [['--dry-run'], []],
  ])('deletes each match in its own virtual host with %j', async (argv, vhosts) => {
    expect(await remove(command, '--all-vhosts', ...argv)).toMatchObject({exitCode: 0})
    expect(broker.writes.toSorted()).toEqual(vhosts.map((vhost) => `DELETE /${resource}/${vhost}/tmp`))
  })

  it('refuses a name', async () => {
    const outcome = await run(command, '--all-vhosts', 'tmp')
    expect(outcome).toMatchObject({exitCode: 64, stderr: expect.stringContaining('does not accept a name')})
  })
})

describe('--match on connections', () => {
  beforeEach(() => {
    const running = {...connection, state: 'running'}
    broker.responses.set('/connections', [
      {...running, name: 'a:1 -> z:5672', user_provided_name: 'billing'},
      {...running, name: 'a:12 -> z:5672', user_provided_name: 'web'},
      {...running, name: 'b:1 -> z:5672'},
      {...running, name: 'c:1 -> z:1883', protocol: 'MQTT 3-1-1', client_properties: {client_id: 'sensor'}},
      {...running, name: '<rabbit@one.1.2.3>', protocol: 'Direct 0-9-1', type: 'direct', user_provided_name: 'billing'},
    ])
  })
  const select = async (...argv: string[]) =>
    JSON.parse((await run(...argv, '--json')).stdout).map((row: object) => Object.values(row)[0].split(' ')[0])

  it.each([
    ['^billing$', ['a:1']],
    ['^a:1$', ['a:1']],
    ['^a:1->z:5672$', ['a:1']],
    ['^a:.* -> ', ['a:1', 'a:12']],
    ['^(?!billing|sensor).', ['a:12', 'b:1']],
    ['^(?![ac]:).', ['b:1']],
  ])('%s selects the same ones to list and to close', async (pattern, addresses) => {
    expect(await select('list_connections', '--match', pattern, 'name')).toEqual(addresses)
    expect(await select('close_connection', '--match', pattern, 'bye')).toEqual(addresses)
  })

  it('finds an MQTT client by its ID, which --where alone does not select', async () => {
    expect(await select('list_mqtt_connections', '--match', '^sensor$', 'conn_name')).toEqual(['c:1'])
    expect(await select('close_connection', '--match', '^sensor$', 'bye')).toEqual(['c:1'])
    expect(await select('close_connection', '--where', 'user=a', 'bye')).toEqual(['a:1', 'a:12', 'b:1'])
  })
})

it('close_connection keeps a connection whose name also exists on another node', async () => {
  broker.degrade({running: true})
  broker.responses.set('/connections', [connection, {...connection, node: 'rabbit@two'}])
  expect((await remove('close_connection', 'bye')).stderr).toContain('has the same name')
  expect(broker.writes).toEqual([])
})
