import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeBroker
let connections: object[]
beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
  broker = new FakeBroker()
  broker.addQueue('a', createMessages(3))
  broker.addQueue('b')
  connections = [{name: 'one', vhost: '/', user: 'web', protocol: 'AMQP 1-0'}]
  broker.on(/^GET \/vhosts\/connections/, () => [200, connections])
})

const listProtocols = () => [...new Set(broker.startedShovels.map((shovel) => shovel['src-protocol']))]
const actAs = (user: object) => broker.on(/^GET \/whoami/, () => [200, {name: 'ö@x', ...user}])

describe.each([
  ['move_messages', 'a', 'b'],
  ['convert_queues', '--yes', '--ignore-clients', 'a'],
])('%s', (...args) => {
  it('uses local shovels beside an AMQP 1.0 client, as its own user and with exact counts', async () => {
    actAs({tags: ['administrator']})
    expect(await run(...args)).toMatchObject({exitCode: 0})
    expect(listProtocols()).toEqual(['local'])
    const uri = 'amqp://%C3%B6%40x@/%2F'
    expect(broker.startedShovels[0]).toMatchObject({'src-uri': uri, 'dest-uri': uri, 'src-delete-after': 3})
    expect(broker.startedShovels[0]).not.toHaveProperty('src-prefetch-count')
  })

  it('uses AMQP 0-9-1 beside other clients', async () => {
    connections = [{name: 'one', vhost: '/', user: 'web', protocol: 'AMQP 0-9-1'}]
    expect(await run(...args)).toMatchObject({exitCode: 0})
    expect(listProtocols()).toEqual(['amqp091'])
  })

  it.each([
    ['on 4.2.0', () => Object.assign(broker, {version: '4.2.0'})],
    ['for an external user', () => actAs({tags: ['administrator'], is_internal_user: false})],
  ])('needs --allow-data-loss %s', async (_, prepare) => {
    prepare()
    expect(await run(...args)).toMatchObject({exitCode: 2, stderr: expect.stringContaining('AMQP 1.0 clients')})
    expect(broker.writes).toEqual([])
    expect(await run(...args, '--allow-data-loss')).toMatchObject({exitCode: 0})
    expect(listProtocols()).toEqual(['amqp091'])
  })
})

it('a conversion keeps to local shovels after its AMQP 1.0 client has gone', async () => {
  broker.on(/^PUT /, () => void connections.splice(0))
  expect(await run('convert_queues', '--yes', '--ignore-clients', 'a')).toMatchObject({exitCode: 0})
  expect(listProtocols()).toEqual(['local'])
})

it('a requeue is refused beside an AMQP 1.0 client before 4.2.1, unless the queue is empty', async () => {
  Object.assign(broker, {version: '4.1.3'})
  expect(await run('requeue_messages', 'a')).toMatchObject({exitCode: 2, stderr: expect.stringContaining('4.2.1')})
  expect(await run('requeue_messages', 'b')).toMatchObject({exitCode: 0})
})

it('a backup is refused beside an AMQP 1.0 client, unless the queue is empty', async () => {
  const backUp = (...args: string[]) => run('get_messages', '--remove', '--json', ...args)
  expect(await backUp('a')).toMatchObject({exitCode: 2, stderr: expect.stringContaining('AMQP 1.0 clients')})
  expect(broker.writes).toEqual([])
  for (const args of [['b'], ['a', '--allow-data-loss']]) expect(await backUp(...args)).toMatchObject({exitCode: 0})
})

it('a move by a local shovel is refused if the history that it keeps makes a dead-letter cycle', async () => {
  const death = {queue: 'b', reason: 'expired', exchange: '', count: 1, time: 1, 'routing-keys': ['b']}
  broker.addQueue('a', createMessages(1, {'x-death': [death]}))
  broker.addQueue('delay', [], {'x-message-ttl': 50, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'b'})
  expect(await run('move_messages', 'a', 'delay')).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('cycle'),
  })
})
