import {beforeEach, describe, expect, it} from 'vitest'
import {generateMoveName} from '../../src/operations/temporary.ts'
import {useFakeClock} from '../helpers/clock.ts'
import {accessRefused, FakeBroker} from '../helpers/fake_broker.ts'
import {run} from '../helpers/run.ts'

const toFailed = {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'failed'}
const deadLetter = (queue: string) => deadLetterWithKey(queue, queue)
const deadLetterWithKey = (queue: string, key: string) => ({
  payload: `from ${queue}`,
  routingKey: 'failed',
  headers: {
    'x-last-death-queue': queue,
    'x-last-death-reason': 'rejected',
    'x-death': [{queue, reason: 'rejected', exchange: '', count: 1, time: 1, 'routing-keys': [key]}],
  },
})

let broker: FakeBroker
beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
  broker = new FakeBroker()
  for (const name of ['orders', 'mails']) broker.addQueue(name, [], toFailed)
})

describe('requeue_messages', () => {
  it('exits with 64 without arguments, before any request', async () => {
    expect(await run('requeue_messages')).toMatchObject({exitCode: 64, stdout: ''})
  })

  it('sends each dead letter back to its queue, and keeps other messages', async () => {
    broker.addQueue('failed', [deadLetter('orders'), {payload: 'other'}, deadLetter('mails')])
    const {exitCode, stdout} = await run('requeue_messages', 'failed')
    expect(exitCode).toBe(3)
    expect(stdout).toContain(
      "1 message requeued to 'mails'\n1 message requeued to 'orders'\n1 message remained in 'failed'\n",
    )
    expect(['orders', 'mails', 'failed'].map(broker.getPayloads)).toEqual([['from orders'], ['from mails'], ['other']])
    expect(broker.leftovers).toEqual([])
  })

  it('reports no counts, but where the messages are, if its staging queues go down during the move', async () => {
    broker.addQueue('failed', [deadLetter('orders'), deadLetter('mails')])
    broker.on(/^PUT \/parameters\/shovel/, () => {
      for (const [name, queue] of broker.queues) if (name.startsWith('rmqctl-')) queue.overrides = {state: 'down'}
    })
    expect(await run('-q', 'requeue_messages', 'failed')).toEqual({
      exitCode: 3,
      stdout: '',
      stderr: expect.stringMatching(/is down.*may remain in the queues/),
    })
  })

  it.each([
    ['classic', 'failed'],
    ['quorum', 'failed'],
    ['quorum', 'elsewhere'],
  ])('needs few requests for a %s queue beside 299 that dead-letter to %s', async (type, key) => {
    for (let index = 0; index < 299; index++)
      broker.addQueue(`other-${index}`, [], {...toFailed, 'x-dead-letter-routing-key': key})
    broker.addQueue('failed', [deadLetter('orders')], {'x-queue-type': type})
    expect(await run('requeue_messages', 'failed')).toMatchObject({exitCode: 0})
    expect([broker.getPayloads('orders'), broker.leftovers]).toEqual([['from orders'], []])
    expect(broker.requests.length).toBeLessThan(200)
  })

  it.each(['classic', 'quorum'])('is not held up by a queue that no message in a %s queue names', async (type) => {
    broker.addQueue('expiring', [], {...toFailed, 'x-expires': 1000})
    broker.addQueue('full', [{payload: 'old'}], {...toFailed, 'x-max-length': 1})
    broker.addQueue('down', [], toFailed).overrides = {state: 'down'}
    broker.addQueue('failed', [deadLetter('orders')], {'x-queue-type': type})
    expect(await run('requeue_messages', 'failed')).toMatchObject({exitCode: 0})
  })

  it('keeps the messages for a full queue that it finds during the move, and reports the others', async () => {
    broker.addQueue('orders', [{payload: 'old'}], {...toFailed, 'x-max-length': 1, 'x-expires': 1000})
    broker.addQueue('failed', [deadLetter('orders'), deadLetter('mails')], {'x-queue-type': 'quorum'})
    broker.on(/^POST \/queues\/failed\/get/, () => [500])
    expect(await run('requeue_messages', 'failed')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringMatching(/moved to 'orders'.*\n1 message requeued to 'mails'/),
    })
    expect(['orders', 'mails', 'failed'].map(broker.getPayloads)).toEqual([['old'], ['from mails'], ['from orders']])
  })

  it('peeks only at the first dead letter in a quorum queue if they have kept their keys', async () => {
    broker.addExchange('dlx', 'fanout')
    broker.bind('dlx', 'failed')
    for (const name of ['orders', 'mails']) broker.addQueue(name, [], {'x-dead-letter-exchange': 'dlx'})
    broker.addQueue('failed', [deadLetter('orders'), deadLetter('mails')], {'x-queue-type': 'quorum'})
    const counts: unknown[] = []
    broker.on(/^POST \/queues\/failed\/get/, ({count}) => void counts.push(count))
    expect(await run('requeue_messages', 'failed')).toMatchObject({exitCode: 0})
    expect(counts).toEqual([1])
  })

  it('returns dead letters that the API cannot read', async () => {
    broker.addQueue('failed', [deadLetter('orders'), deadLetter('mails')])
    broker.on(/^POST \/queues/, () => [500])
    expect(await run('requeue_messages', 'failed')).toMatchObject({exitCode: 0})
    expect(['orders', 'mails'].map(broker.getPayloads)).toEqual([['from orders'], ['from mails']])
  })

  it.each([
    ['classic', 40, 41],
    // The first chunk finds the origins.
    ['quorum', 40, 83],
    ['classic', 2, 15],
  ])('takes few shovels for 5,000 messages in a %s queue with %i origins', async (type, originCount, shovelCount) => {
    broker.addExchange('dlx', 'fanout')
    broker.bind('dlx', 'failed')
    for (const name of ['orders', 'mails']) broker.queues.delete(name)
    const names = Array.from({length: originCount}, (_, index) => `origin-${index}`)
    for (const name of names) broker.addQueue(name, [], {'x-dead-letter-exchange': 'dlx'})
    const messages = Array.from({length: 5000}, (_, index) => deadLetter(`origin-${index % originCount}`))
    broker.addQueue('failed', messages, {'x-queue-type': type})
    expect(await run('requeue_messages', 'failed')).toMatchObject({exitCode: 0})
    expect(new Set(names.map((name) => broker.getPayloads(name)?.length))).toEqual(new Set([5000 / originCount]))
    expect(broker.startedShovels).toHaveLength(shovelCount)
  })

  it('adds up the counts of several chunks', async () => {
    const origins = Array.from({length: 2500}, (_, index) => (index % 25 < 2 ? 'mails' : 'orders'))
    broker.addQueue('failed', origins.map(deadLetter))
    expect((await run('requeue_messages', 'failed')).stdout).toContain(
      "200 messages requeued to 'mails'\n2300 messages requeued to 'orders'\n0 messages remained",
    )
    expect(['orders', 'mails'].map((name) => broker.getPayloads(name)?.length)).toEqual([2300, 200])
    expect(broker.leftovers).toEqual([])
  })

  it('leaves the messages beyond --count without a note', async () => {
    broker.addQueue('failed', ['orders', 'orders', 'mails'].map(deadLetter))
    expect((await run('requeue_messages', 'failed', '--count', '1')).stderr).toBe('')
    expect(broker.getPayloads('failed')).toEqual(['from orders', 'from mails'])
  })

  it('does not count the messages that another consumer has taken as remaining', async () => {
    const {messages} = broker.addQueue('failed', [deadLetter('orders'), deadLetter('mails')])
    broker.once(/^PUT \/parameters/, () => void messages.pop())
    expect(await run('-q', 'requeue_messages', 'failed')).toMatchObject({
      exitCode: 0,
      stdout: "1 message requeued to 'orders'\n0 messages remained in 'failed'\n",
    })
  })

  it.each([
    ['orders', 3, ['from orders']],
    ['idle', 0, []],
  ])('loses nothing if the queue %s is deleted and declared again meanwhile', async (name, exitCode, stayed) => {
    broker.addQueue('idle', [], toFailed)
    broker.addQueue('failed', [deadLetter('orders'), deadLetter('mails')])
    broker.on(/^PUT \/parameters\/shovel/, () => {
      broker.deleteQueue(name)
      broker.addQueue(name, [], toFailed)
    })
    expect(await run('requeue_messages', 'failed')).toMatchObject({exitCode})
    expect(['mails', 'failed'].map(broker.getPayloads)).toEqual([['from mails'], stayed])
    expect(broker.leftovers).toEqual([])
  })

  it('stops before a queue would drop its oldest messages', async () => {
    broker.addQueue('orders', [{payload: 'old'}], {...toFailed, 'x-max-length': 2})
    broker.addQueue('failed', [deadLetter('orders'), deadLetter('orders')], {'x-max-length': 2})
    expect(await run('requeue_messages', 'failed')).toMatchObject({
      exitCode: 3,
      stdout: expect.stringContaining("1 message remained in 'failed'"),
      stderr: expect.stringContaining('only 1 of 2 messages'),
    })
    expect(['orders', 'failed'].map(broker.getPayloads)).toEqual([['old', 'from orders'], ['from orders']])
  })

  it('keeps the messages of a queue that no longer dead-letters here, unless that is confirmed', async () => {
    broker.addQueue('orders', [{payload: 'old'}], {'x-dead-letter-exchange': 'missing', 'x-max-length': 2})
    broker.addQueue('failed', [deadLetter('orders'), deadLetter('mails')])
    expect(await run('requeue_messages', 'failed')).toMatchObject({exitCode: 3})
    expect(['orders', 'mails', 'failed'].map(broker.getPayloads)).toEqual([['old'], ['from mails'], ['from orders']])
    await run('requeue_messages', 'failed', '--yes')
    expect(broker.getPayloads('orders')).toEqual(['old', 'from orders'])
  })

  it.each([
    ['exclusive', toFailed, {exclusive: true}],
    ['down, and dead-letters elsewhere', {'x-dead-letter-exchange': 'other'}, {state: 'down'}],
  ])('keeps the messages of a queue that is %s', async (_, args, overrides) => {
    broker.addQueue('orders', [], args).overrides = overrides
    broker.addQueue('failed', [deadLetter('orders'), deadLetter('mails')])
    await run('requeue_messages', 'failed')
    expect(broker.getPayloads('failed')).toEqual(['from orders'])
  })

  it('keeps a message that may have come through either of two queues', async () => {
    broker.addExchange('retry', 'fanout')
    for (const name of ['orders', 'mails']) broker.bind('retry', name)
    broker.addQueue('delay', [], {'x-dead-letter-exchange': 'retry'})
    broker.addQueue('failed', [{payload: 'old', headers: {'x-first-death-queue': 'delay'}}])
    expect(await run('requeue_messages', 'failed')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('usable queue of origin'),
    })
    expect(broker.getPayloads('failed')).toEqual(['old'])
  })

  it.each(['from the start', 'after a delay'])('moves nothing to a queue that expires %s', async (when) => {
    broker.addQueue('failed', [deadLetter('orders')])
    const expire = () => broker.addQueue('orders', [], {...toFailed, 'x-expires': 1000})
    if (when === 'from the start') expire()
    else broker.holdUp(/^PUT \/parameters/, expire)
    expect(await run('requeue_messages', 'failed', '--retries', '1')).toMatchObject({exitCode: 2})
    expect(broker.getPayloads('failed')).toEqual(['from orders'])
  })

  it('ends the shovel of an earlier move first', async () => {
    broker.addQueue('failed')
    const name = generateMoveName({vhost: '/', name: 'failed'})
    broker.shovels.set(name, {'src-queue': 'failed'})
    // Unless it is deleted, the shovel ends by itself much later.
    setInterval(() => broker.shovels.clear(), 10_000)
    await run('requeue_messages', 'failed')
    expect(broker.writes).toEqual([`DELETE /parameters/shovel/${name}`])
  })

  it('moves nothing while a queue that dead-letters here is down', async () => {
    broker.addQueue('failed', [deadLetter('orders')])
    broker.addQueue('orders', [], toFailed).overrides = {state: 'down'}
    expect(await run('requeue_messages', 'failed')).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining("queue 'orders' in vhost '/' is down"),
    })
    const [claim = ''] = broker.writes
    expect(broker.writes).toEqual([claim, 'POST /queues/failed/get', claim.replace('PUT', 'DELETE')])
  })

  it('exits with 77 and removes its queues and exchanges if the broker refuses a binding', async () => {
    broker.addQueue('failed', [deadLetter('orders')])
    broker.on(/^POST \/bindings/, () => accessRefused)
    expect(await run('-q', 'requeue_messages', 'failed')).toMatchObject({exitCode: 77, stdout: ''})
    expect(broker.getPayloads('failed')).toEqual(['from orders'])
    expect(broker.leftovers).toEqual([])
  })
})

describe.each(['classic', 'quorum'])('the routing key of a message that is requeued from a %s queue', (type) => {
  const requeue = (...options: string[]) => run('-q', 'requeue_messages', 'failed', ...options)
  const listKeys = (name = 'orders') => [...new Set(broker.queues.get(name)?.messages.map((each) => each.routingKey))]

  function arrange(bindingKeys: string[], keys: string[]) {
    broker.addExchange('events', 'topic')
    for (const key of bindingKeys) broker.bind('events', 'orders', key)
    const messages = keys.map((key) => deadLetterWithKey('orders', key))
    return broker.addQueue('failed', messages, {'x-queue-type': type}).messages
  }
  const many = Array<string>(1001).fill('order.paid')

  it.each([
    [['order.paid'], many, 'order.paid'],
    [['order.*'], ['order.paid', 'order.paid'], 'order.paid'],
    [['order.paid', 'order.new'], ['order.new'], 'order.new'],
    [[], ['orders'], 'orders'],
  ])('is the original one with the bindings %j', async (bindingKeys, keys, expected) => {
    arrange(bindingKeys, keys)
    expect(await requeue()).toMatchObject({exitCode: 0, stderr: ''})
    expect(listKeys()).toEqual([expected])
  })

  describe.each([
    ['differ', ['order.paid', 'order.new']],
    ['are too many to read', many],
  ])('if the original ones %s', (_, keys) => {
    it('needs a confirmation before any change', async () => {
      arrange(['order.*'], keys)
      expect(await requeue()).toMatchObject({
        exitCode: 2,
        stderr: expect.stringMatching(/\n {2}orders\n.*with the replaced key, add --yes/),
      })
      expect([broker.startedShovels, broker.leftovers]).toEqual([[], []])
    })

    it.each(['--yes', '--allow-data-loss'])('is the replaced one with %s', async (option) => {
      arrange(['order.*'], keys)
      expect(await requeue(option)).toMatchObject({exitCode: 0})
      expect(listKeys()).toEqual(['failed'])
    })

    it('needs no confirmation if dead-lettering has kept it', async () => {
      broker.addExchange('dlx', 'fanout')
      broker.bind('dlx', 'failed')
      broker.addQueue('orders', [], {'x-dead-letter-exchange': 'dlx'})
      for (const [index, message] of arrange(['order.*'], keys).entries()) message.routingKey = keys[index] ?? ''
      expect(await requeue()).toMatchObject({exitCode: 0, stderr: ''})
      expect(listKeys()).toEqual([...new Set(keys)])
    })
  })

  it.each([
    [3, 0, ['orders']],
    [1001, 2, []],
  ])(
    'is not taken from the binding if %i messages came through the default exchange',
    async (count, exitCode, keys) => {
      arrange(['order.paid'], Array(count).fill('orders'))
      expect(await requeue()).toMatchObject({exitCode})
      expect(listKeys()).toEqual(keys)
    },
  )

  it('does not hold up the messages of another origin', async () => {
    arrange(['order.*'], ['order.paid', 'order.new']).push(deadLetter('mails'))
    expect(await requeue()).toMatchObject({exitCode: 3})
    expect(['orders', 'mails', 'failed'].map((name) => listKeys(name))).toEqual([[], ['mails'], ['failed']])
  })

  it('is that of the messages which --header selects', async () => {
    const [, message] = arrange(['order.*'], ['order.paid', 'order.new'])
    Object.assign(message?.headers ?? {}, {cause: 'timeout'})
    expect(await requeue('--header', 'cause=timeout')).toMatchObject({exitCode: 0})
    expect([listKeys(), listKeys('failed')]).toEqual([['order.new'], ['failed']])
  })

  it('is no reason for a dry run to ask, since it reads no message', async () => {
    arrange(['order.*'], ['order.paid'])
    expect(await requeue('--dry-run')).toMatchObject({exitCode: 0, stderr: expect.stringContaining('need --yes')})
  })
})

describe('requeue_messages --dry-run', () => {
  const preview = (...args: string[]) => run('requeue_messages', '--dry-run', ...args)

  it.each([
    [
      'failed',
      2,
      "Up to 2 messages would be requeued to the queues that their headers name, probably 'orders' and 'mails'",
    ],
    ['error', 1, 'Up to 1 message would be requeued to the queues that their headers name'],
    ['failed', 0, '0 messages would be requeued'],
  ])('prints the count and the likely origins of %s with %i, and writes nothing', async (name, count, line) => {
    broker.addQueue(name, ['orders', 'mails'].slice(0, count).map(deadLetter))
    expect(await preview('-q', name)).toEqual({
      exitCode: 0,
      stdout: `${line}\n`,
      stderr: 'Dry run: nothing was changed.\n',
    })
    expect(broker.writes).toEqual([])
  })

  it('prints JSON, and the warnings for each likely origin', async () => {
    broker.addQueue('failed', [deadLetter('orders'), deadLetter('mails')])
    broker.addQueue('mails', [], {...toFailed, 'x-expires': 60_000})
    broker.on(/^GET \/vhosts\/permissions/, () => [
      200,
      [{vhost: '/', user: 'app', read: '^orders$', write: '^orders$'}],
    ])
    const {exitCode, stdout, stderr} = await preview('--json', 'failed')
    expect(JSON.parse(stdout)).toEqual({messages: 2, exact: false, vhost: '/', destinations: ['orders', 'mails']})
    expect(stderr).toMatch(/not write to 'orders.rmqctl'.*\n.*'mails' is deleted/)
    expect([exitCode, broker.writes]).toEqual([0, []])
  })
})
