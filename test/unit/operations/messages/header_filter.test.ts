import {beforeEach, describe, expect, it, vi} from 'vitest'
import {useFakeClock} from '../../../helpers/clock.ts'
import {accessRefused, createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeBroker
beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
  broker = new FakeBroker()
  broker.addQueue('b')
})

const move = (...args: string[]) => run('move_messages', 'a', ...args)
const contents = () => ['a', 'b'].map((name) => broker.getPayloads(name)?.join())

describe.each(['classic', 'quorum'])('move_messages --header from a %s queue', (type) => {
  beforeEach(() => {
    const headers = [{task: 'mail'}, {task: 'pdf', tries: 3}, {}, {task: 'pdf', tries: '3'}, {task: 'PDF', tries: 3}]
    const messages = headers.map((each, index) => ({
      payload: `m${index + 1}`,
      headers: each,
      routingKey: `k${index + 1}`,
    }))
    broker.addQueue('a', messages, {'x-queue-type': type})
  })

  it.each([
    [['task=pdf'], 'm1,m3,m5', 'm2,m4'],
    [['tries=3'], 'm1,m3', 'm2,m4,m5'],
    [['tries="3"'], 'm1,m2,m3,m5', 'm4'],
    [['tries=3', 'task=PDF'], 'm1,m2,m3,m4', 'm5'],
    [['task=mail', 'task=PDF'], 'm2,m3,m4', 'm1,m5'],
  ])('selects by %j, and keeps the others in order', async (pairs, kept, moved) => {
    expect(await move('b', ...pairs.flatMap((pair) => ['--header', pair]))).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(`\n${moved.split(',').length} messages? moved`),
      stderr: '',
    })
    expect([contents(), broker.leftovers]).toEqual([[kept, moved], []])
  })

  it.each([
    ['x-max-length', 3, 2, ''],
    ['x-max-length', 4, 0, 'm1'],
    ['x-max-length-bytes', 6, 2, ''],
    ['x-max-length-bytes', 8, 0, 'm1'],
  ])('starts only if the others fit back under %s=%i', async (name, limit, exitCode, moved) => {
    Object.assign(broker.queues.get('a')?.arguments ?? {}, {[name]: limit, 'x-overflow': 'reject-publish'})
    expect(await move('b', '--header', 'task=mail')).toMatchObject({exitCode})
    expect([contents()[1], broker.leftovers]).toEqual([moved, []])
  })

  it('exits with 3 for a mistyped name, and republishes nothing that a peek has shown', async () => {
    expect(await move('b', '--header', 'typo=pdf')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining("0 messages moved, because no message in 'a' matches"),
    })
    expect(broker.startedShovels).toEqual([])
  })

  describe.each(['move_messages a b', 'requeue_messages a --yes'])('as for %s', (line) => {
    const select = (...options: string[]) => run(...line.split(' '), '--header', ...options)
    const fill = (count: number, fields = {}) =>
      broker.addQueue(
        'a',
        createMessages(count).map((message) => ({...message, ...fields})),
        {'x-queue-type': type},
      )

    it.each([
      [0, 0],
      [3, 3],
      [1001, 3],
    ])('with %i messages of which none matches exits with %i', async (count, exitCode) => {
      fill(count)
      expect(await select('task=typo')).toMatchObject({exitCode})
      expect(broker.getPayloads('a')).toHaveLength(count)
    })

    it.each([3, 1001])('with %i messages that have the header, but another value, exits with 0', async (count) => {
      fill(count, {headers: {task: 'mail'}})
      expect(await select('task=pdf')).toMatchObject({exitCode: 0, stderr: ''})
      const stderr = expect.stringContaining("a header 'tsak'")
      expect(await select('task=mail', '--header', 'tsak=pdf')).toMatchObject({exitCode: 3, stderr})
      expect([broker.getPayloads('a')?.length, broker.leftovers]).toEqual([count, []])
    })

    it('refuses the name of a property before any change', async () => {
      fill(1001, {properties: {message_id: 'm7'}})
      const stderr = expect.stringContaining('message_id is a property')
      expect(await select('message_id=m7')).toMatchObject({exitCode: 2, stderr})
      expect([broker.startedShovels, broker.leftovers]).toEqual([[], []])
      expect(await select('message_id=m7', '--allow-data-loss')).toMatchObject({exitCode: 3})
    })

    it('selects by a header that has the name of a property', async () => {
      fill(2, {properties: {type: 'mail'}, headers: {type: 'Mail', 'NServiceBus.FailedQ': 'b'}})
      expect(await select('type=Mail')).toMatchObject({exitCode: 0})
      expect(contents()).toEqual(['', 'm1,m2'])
    })
  })

  it('sets the routing key of the selected messages only', async () => {
    await move('b', '--header', 'task=mail', '--routing-key', 'new')
    expect(broker.queues.get('b')?.messages).toMatchObject([{routingKey: 'new', exchange: 'b.rmqctl'}])
    expect(broker.queues.get('a')?.messages[0]).toMatchObject({routingKey: 'k2', exchange: 'a.rmqctl'})
  })

  it.each([
    [2, 'm2,m4'],
    [1, ''],
  ])('checks a length limit of %i against the selected messages', async (limit, moved) => {
    broker.addQueue('b', [], {'x-max-length': limit})
    expect((await move('b', '--header', 'task=pdf')).exitCode === 0).toBe(moved !== '')
    expect([contents()[1], broker.getPayloads('a')?.length, broker.leftovers]).toEqual([moved, moved ? 3 : 5, []])
  })

  it.each([{'x-max-length': 1}, {'x-max-length-bytes': 2}])('needs room under %j only for them', async (args) => {
    broker.addQueue('b', [], args)
    expect(await move('b', '--header', 'task=mail')).toMatchObject({exitCode: 0})
  })

  it('sends no message that its queue would both reject and dead-letter', async () => {
    broker.addQueue('dead')
    const deadLettering = {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead'}
    broker.addQueue('b', [], {'x-max-length': 1, 'x-overflow': 'reject-publish-dlx', ...deadLettering})
    expect(await move('b', '--header', 'task=pdf')).toMatchObject({exitCode: 3})
    expect(contents()).toEqual(['m1,m3,m5,m4', 'm2'])
  })

  it.each([[['--header', 'task=mail']], [['--count', '1']]])(
    'takes no new message for rejected with %j',
    async (options) => {
      broker.once(/^PUT \/parameters/, () => void broker.queues.get('a')?.messages.push({payload: 'new'}))
      expect(await move('b', ...options)).toMatchObject({exitCode: 0})
    },
  )

  it('touches no message without the permissions on the destination', async () => {
    broker.on(/^PUT \/exchanges\/b\./, () => accessRefused)
    expect(await move('b', '--header', 'task=pdf')).toMatchObject({exitCode: 77})
    expect([broker.startedShovels, broker.leftovers]).toEqual([[], []])
  })

  it('reports the selected messages that the destination rejects', async () => {
    broker.addQueue('b', [], {'x-max-length': 1, 'x-overflow': 'reject-publish'})
    expect(await move('b', '--header', 'task=pdf')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('only 1 of 2 messages'),
    })
    expect(contents()).toEqual(['m1,m3,m5,m4', 'm2'])
  })
})

describe('--header', () => {
  it('matches a number with a trailing zero as a number and as text', async () => {
    broker.addQueue(
      'a',
      [1.5, '1.50', '1.5'].map((price, index) => ({payload: `m${index + 1}`, headers: {price}})),
    )
    await move('b', '--header', 'price=1.50')
    expect(contents()).toEqual(['m3', 'm1,m2'])
  })

  it('returns the other messages only after the last chunk, since a priority queue would put them first', async () => {
    broker.addQueue('a', createMessages(2001))
    await move('b', '--header', 'task=pdf')
    expect(broker.startedShovels.map((each) => each['dest-exchange'] === 'a.rmqctl')).toEqual([
      false,
      false,
      false,
      true,
    ])
  })

  it('counts the returned messages among those that a timeout leaves in the source', async () => {
    broker.addQueue('a', [{payload: 'selected', headers: {task: 'pdf'}}, ...createMessages(2000)])
    broker.once(/^PUT \/parameters/, () => void vi.advanceTimersByTime(5000))
    const {stderr} = await move('b', '--header', 'task=pdf', '--timeout', '4')
    expect(stderr).toContain("1 of 2001 messages was moved to 'b', and 2000 are still in 'a'")
  })

  describe.each(['move_messages a b', 'requeue_messages a'])('of %s', (command) => {
    it.each(['a=b --count 1', 'task', '=pdf', 'x-match=any'])('refuses %s before any request', async (value) => {
      expect(await run(...`${command} --header ${value}`.split(' '))).toMatchObject({exitCode: 64})
      expect(broker.requests).toEqual([])
    })
  })
})
