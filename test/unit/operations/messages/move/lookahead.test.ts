import {beforeEach, describe, expect, it} from 'vitest'
import {clock} from '../../../../../src/lib/clock.ts'
import {useFakeClock} from '../../../../helpers/clock.ts'
import {createMessages, FakeBroker, type FakeMessage} from '../../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../../helpers/network.ts'
import {run} from '../../../../helpers/run.ts'

mockNetwork()

const toDead = {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead'}
const move = (...options: string[]) => run('-q', 'move_messages', 'a', 'b', ...options)
const countPeeks = () => broker.writes.filter((request) => request === 'POST /queues/a/get').length
const lengths = () => ['a', 'b'].map((name) => broker.getPayloads(name)?.length)

/** Fills the source with 2,500 messages, and gives `fields` to those at `positions`. */
function fill(args: Record<string, unknown>, fields: Partial<FakeMessage> = {}, ...positions: number[]) {
  const messages = createMessages(2500).map((message, index) => ({
    ...message,
    routingKey: 'paid',
    headers: {parity: index % 2},
    ...(positions.includes(index) && fields),
  }))
  return broker.addQueue('a', messages, args)
}

let broker: FakeBroker
beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
  broker = new FakeBroker()
  for (const name of ['b', 'dead']) broker.addQueue(name)
  broker.addExchange('dlx', 'direct')
  broker.bind('dlx', 'dead', 'paid')
})

describe.each([
  {
    flaw: 'an expiration',
    fields: {properties: {expiration: '60000'}},
    source: toDead,
    destination: {},
    reason: /their own expiration of 1 minute. Start its consumers first/,
  },
  {
    flaw: 'an unrouted key',
    fields: {routingKey: 'lost'},
    source: {},
    destination: {'x-dead-letter-exchange': 'dlx'},
    reason: /'dlx' does not route the key 'lost'. Add --routing-key/,
  },
])('a move out of a classic queue with $flaw beyond the sample', ({fields, source, destination, reason}) => {
  beforeEach(() => void broker.addQueue('b', [], destination))

  it.each([1000, 1001, 1999, 2499])('stops before it at position %i', async (position) => {
    fill(source, fields, position, 2499)
    const {exitCode, stderr} = await move()
    expect([exitCode, lengths(), broker.leftovers]).toEqual([3, [2500 - position, position], []])
    expect(stderr).toContain(`${position} messages moved, but the rest remain in 'a': `)
    expect(stderr).toMatch(reason)
    expect(await move()).toMatchObject({exitCode: 2})
    expect(await move('--allow-data-loss')).toMatchObject({exitCode: 0})
  })

  it('stops before it with --rate, and peeks no more often', async () => {
    fill(source, fields, 1500)
    expect(await move('--rate=300')).toMatchObject({exitCode: 3})
    expect([lengths(), countPeeks()]).toEqual([[1000, 1500], 3])
  })

  it.each([[[]], [['--rate=300']]])('stops before it if --header selects it, with %j', async (options) => {
    fill(source, fields, 1500)
    expect(await move('--header=parity=0', ...options)).toMatchObject({exitCode: 3})
    expect([lengths(), broker.leftovers]).toEqual([[1750, 750], []])
  })

  it('stops before it if the broker cuts each peek short', async () => {
    broker.fetchLimits.bytes = 1000
    fill(source, fields, 700)
    expect(await move('--count=900')).toMatchObject({exitCode: 3})
    expect(lengths()).toEqual([1800, 700])
  })

  it('peeks only after the queue has requeued what a shovel had prefetched', async () => {
    const queue = fill(source, fields, 1500)
    broker.once(/^GET \/parameters\/shovel\//, () => {
      const prefetched = queue.messages.splice(0, 1000)
      queue.overrides = {messages: 1500}
      clock.setTimer(() => Object.assign(queue, {messages: [...prefetched, ...queue.messages], overrides: {}}), 2000)
    })
    expect(await move()).toMatchObject({exitCode: 3})
    expect(lengths()).toEqual([1000, 1500])
  })

  it.each([
    [['--count=1500'], 1500, 2],
    [['--header=parity=1'], 1250, 3],
    [['--allow-data-loss'], 2500, 0],
  ])('succeeds with %j, which leaves it out or accepts it', async (options, moved, peeks) => {
    fill(source, fields, 1500)
    expect(await move(...options)).toEqual({exitCode: 0, stdout: `${moved} messages moved\n`, stderr: ''})
    expect(countPeeks()).toBe(peeks)
  })

  it('peeks once for each chunk if no message has it', async () => {
    fill(source)
    expect(await move()).toEqual({exitCode: 0, stdout: '2500 messages moved\n', stderr: ''})
    expect([countPeeks(), broker.startedShovels.length]).toEqual([3, 3])
  })

  it('ends if another client has taken the remaining messages', async () => {
    const queue = fill(source)
    broker.once(/^GET \/parameters\/shovel\//, () => void queue.messages.splice(0))
    expect(await move()).toMatchObject({exitCode: 0, stdout: expect.stringContaining('1000 messages moved')})
  })
})

describe('a move whose later messages the API cannot show', () => {
  beforeEach(() => broker.on(/^POST \/queues\/a\/get/, () => (broker.startedShovels.length > 0 ? [500] : undefined)))

  it('stops if their keys matter, and lets the broker sort them in the next run', async () => {
    broker.addQueue('b', [], {'x-dead-letter-exchange': 'dlx'})
    fill({})
    expect(await move()).toMatchObject({exitCode: 3, stderr: expect.stringContaining('Run the command again')})
    expect([(await move()).exitCode, lengths()]).toEqual([0, [0, 2500]])
  })

  it('goes on otherwise', async () => {
    fill(toDead)
    expect(await move()).toMatchObject({exitCode: 0, stdout: '2500 messages moved\n'})
  })
})

describe('a move peeks at no later chunk', () => {
  const toNodes = () => ['one', 'two'].map((host) => ({name: `rabbit@${host}`, running: true}))

  it.each<[string, () => unknown]>([
    ['the source would drop expiring messages too', () => fill({})],
    ['the destination has a consumer', () => broker.consumedQueues.add('b')],
    ['the destination dead-letters all messages', () => broker.addQueue('b', [], toDead)],
    ['the source is a quorum queue', () => fill({...toDead, 'x-queue-type': 'quorum'})],
    ['the broker is a cluster', () => broker.on(/^GET \/nodes/, () => [200, toNodes()])],
  ])('if %s', async (_, arrange) => {
    fill(toDead)
    arrange()
    expect(await move()).toMatchObject({exitCode: 0, stderr: ''})
    const firstShovel = broker.writes.findIndex((request) => request.startsWith('PUT /parameters'))
    expect(broker.writes.slice(firstShovel)).not.toContain('POST /queues/a/get')
  })
})
