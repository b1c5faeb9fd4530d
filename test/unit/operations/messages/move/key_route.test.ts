import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../../../helpers/clock.ts'
import {createMessages, FakeBroker} from '../../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../../helpers/network.ts'
import {run} from '../../../../helpers/run.ts'

mockNetwork()

const quorum = {'x-queue-type': 'quorum'}
const move = (...options: string[]) => run('-q', 'move_messages', 'a', 'b', ...options)
const lengths = () => ['a', 'b', 'dead'].map((name) => broker.getPayloads(name)?.length)
const listKeys = (queue: string) => broker.queues.get(queue)?.messages.map(({routingKey}) => routingKey)
const isStaged = () => broker.writes.some((request) => request.includes('-staging-'))
const bindExchange = (source: string, destination: string, key: string) =>
  broker.bind(source, destination, key, {destination_type: 'exchange'})

/** Fills the source with `count` messages whose key is `dead`, and one more for each of `lastKeys`. */
function fill(lastKeys: string[], count = 35, args: Record<string, unknown> = quorum): void {
  const keys = [...Array(count).fill('dead'), ...lastKeys]
  const messages = createMessages(keys.length).map((message, index) => ({
    ...message,
    routingKey: keys[index],
    headers: {parity: index % 2},
  }))
  broker.addQueue('a', messages, args)
}

let broker: FakeBroker
beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
  broker = new FakeBroker()
  broker.addQueue('b', [], {'x-dead-letter-exchange': 'dlx'})
  broker.addQueue('dead')
  for (const name of ['dlx', 'next']) broker.addExchange(name, 'direct')
  broker.bind('dlx', 'dead', 'dead')
})

describe('a move of messages whose routing keys no peek shows', () => {
  it('leaves those in the source that the destination cannot dead-letter', async () => {
    fill(['lost', 'dead', 'gone'])
    expect(await move()).toMatchObject({
      exitCode: 3,
      stderr: expect.stringMatching(
        /36 messages moved, but 2 remain in 'a': .*'dlx' may not route their keys. Add --routing-key.*--allow-data-loss/,
      ),
    })
    expect([listKeys('a'), lengths(), broker.leftovers]).toEqual([['lost', 'gone'], [2, 36, 0], []])
    expect(await move('--routing-key=dead')).toMatchObject({exitCode: 0})
  })

  it('keeps their order and keys if all are routed, whatever the bindings of the source match', async () => {
    fill(['late', 'dead'])
    broker.bind('dlx', 'dead', 'late')
    broker.bind('next', 'a', 'lost')
    const [payloads, keys] = [broker.getPayloads('a'), listKeys('a')]
    expect(await move()).toEqual({exitCode: 0, stdout: '37 messages moved\n', stderr: ''})
    expect([broker.getPayloads('b'), listKeys('b'), broker.leftovers]).toEqual([payloads, keys, []])
  })

  it.each<[string, () => unknown]>([
    ['an exchange-to-exchange binding', () => ['late', 'lost'].map((key) => bindExchange('dlx', 'next', key))],
    ['an alternate exchange', () => broker.addExchange('dlx', 'direct', {arguments: {'alternate-exchange': 'next'}})],
    ['the default exchange', () => broker.addQueue('b', [], {'x-dead-letter-exchange': ''})],
  ])('follows %s', async (_, arrange) => {
    fill(['lost', 'late'])
    broker.bind('next', broker.addQueue('late').name, 'late')
    arrange()
    expect(await move()).toMatchObject({exitCode: 3})
    expect([listKeys('a'), lengths(), broker.getPayloads('late')]).toEqual([['lost'], [1, 36, 0], []])
  })

  describe.each(['dlx', ''])('with many bindings of the exchange "%s"', (exchange) => {
    const countBindings = () => broker.writes.filter((request) => request.startsWith('POST /bindings')).length
    function bindMany(count: number) {
      broker.addQueue('b', [], {'x-dead-letter-exchange': exchange})
      for (let index = 0; index < count; index++) broker.bind('dlx', broker.addQueue(`q${index}`).name, `q${index}`)
      fill(['q7', 'dead'])
    }

    it('moves all messages at once if there are 400', async () => {
      bindMany(400)
      expect([(await move()).exitCode, lengths()]).toEqual([0, [0, 37, 0]])
    })

    it('repeats only those of the sample if there are 600, and moves the other messages next time', async () => {
      bindMany(600)
      expect([(await move()).exitCode, listKeys('a')]).toEqual([3, ['q7']])
      expect(countBindings()).toBeLessThan(10)
      expect([(await move()).exitCode, lengths()]).toEqual([0, [0, 37, 0]])
    })
  })

  it.each([
    [4, [], 69, [35, 0, 0]],
    [5, [], 0, [0, 35, 0]],
    [3, ['--routing-key=dead'], 0, [0, 35, 0]],
  ])('beside three queues, under a max-queues of %i and with %j, exits with %i', async (limit, options, code, left) => {
    fill([])
    broker.on(/^GET \/vhost-limits/, () => [200, [{vhost: '/', value: {'max-queues': limit}}]])
    expect([(await move(...options)).exitCode, lengths(), broker.leftovers]).toEqual([code, left, []])
  })

  it('moves a message once if one of its routes ends nowhere', async () => {
    fill([])
    bindExchange('dlx', 'next', 'dead')
    expect([(await move()).exitCode, lengths()]).toEqual([0, [0, 35, 0]])
  })

  it.each([
    [['--count=35'], 0, [4, 35, 0]],
    [['--count=37'], 3, [3, 36, 0]],
    [['--header=parity=0'], 0, [19, 20, 0]],
    [['--header=parity=1'], 3, [22, 17, 0]],
    [['--rate=10'], 3, [2, 37, 0]],
    [['--header=parity=1', '--rate=10'], 3, [22, 17, 0]],
  ])('with %j exits with %i', async (options, exitCode, expected) => {
    fill(['lost', 'dead', 'lost', 'dead'])
    expect(await move(...options)).toMatchObject({exitCode})
    expect([lengths(), listKeys('b')?.includes('lost'), broker.leftovers]).toEqual([expected, false, []])
  })

  it('delivers no more than --rate at a time', async () => {
    fill([])
    const sizes: unknown[] = []
    broker.on(/^PUT \/parameters/, () => void sizes.push(broker.getPayloads('b')?.length))
    await move('--rate=10')
    expect([...new Set(sizes)]).toEqual([0, 10, 20, 30])
  })

  it('takes no more out of the source than the destination has room for', async () => {
    fill([])
    broker.addQueue('b', [], {'x-dead-letter-exchange': 'dlx', 'x-max-length': 20, 'x-overflow': 'reject-publish'})
    expect(await move()).toMatchObject({exitCode: 3, stderr: expect.stringContaining('only 20 of 35')})
    expect(broker.queues.get('a')?.publishCount).toBe(0)
  })

  const toNodes = () => ['one', 'two'].map((host) => ({name: `rabbit@${host}`, running: true}))

  it.each<[string, () => unknown]>([
    ['on a cluster', () => broker.on(/^GET \/nodes/, () => [200, toNodes()])],
    ['with a consumer', () => broker.consumedQueues.add('a')],
  ])('sorts those of a classic queue %s', async (_, arrange) => {
    fill(['lost', 'dead'], 1000, {})
    arrange()
    expect([(await move()).exitCode, lengths()]).toEqual([3, [1, 1001, 0]])
  })

  it.each<[string, () => unknown, string[]]>([
    ['the sample has all messages', () => fill([], 30), []],
    ['--routing-key replaces the keys', () => {}, ['--routing-key=dead']],
    ['the loss is allowed', () => {}, ['--allow-data-loss']],
    [
      'an alternate exchange routes every key',
      () => {
        broker.addExchange('dlx', 'direct', {arguments: {'alternate-exchange': 'rest'}})
        broker.addExchange('rest', 'fanout')
        broker.bind('rest', 'dead')
      },
      [],
    ],
  ])('needs no staging queue if %s', async (_, arrange, options) => {
    fill(['lost'])
    arrange()
    expect(await move(...options)).toMatchObject({exitCode: 0, stderr: ''})
    expect(isStaged()).toBe(false)
  })
})
