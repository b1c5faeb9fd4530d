import {beforeEach, describe, expect, it} from 'vitest'
import {quorumRefreshMs} from '../../../../src/operations/state/counts.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {quorum} from '../../../helpers/replacement.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeBroker
/** When the move has waited for a tick of a quorum queue: before or after its first shovel. */
let listWaits: () => string[]

beforeEach(() => {
  const sleepsMs = useFakeClock()
  broker = new FakeBroker()
  broker.addQueue('a', createMessages(2), quorum)
  broker.addQueue('b', [], quorum)
  const countTicks = () => Math.round(sleepsMs.splice(0).reduce((sum, ms) => sum + ms, 0) / quorumRefreshMs)
  let before = 0
  broker.once(/^PUT \/parameters/, () => {
    before = countTicks()
  })
  listWaits = () => [...Array(before).fill('before'), ...Array(countTicks()).fill('after')]
})

const move = (...options: string[]) => run('-q', 'move_messages', 'a', 'b', ...options)

it('a requeue that needs the sample waits for no tick', async () => {
  broker.addQueue('b', [], {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'a'})
  const queue = broker.addQueue('a', createMessages(3, {'x-last-death-queue': 'b'}), quorum)
  queue.overrides = {messages: 0, messages_ready: 0}
  expect((await run('requeue_messages', 'a', '--yes')).stdout).toContain("3 messages requeued to 'b'")
  expect(listWaits()).toEqual([])
})

it.each([0, 200])('a requeue of an empty quorum queue whose last count is %i does not wait', async (count) => {
  broker.addQueue('a', [], quorum).overrides = {messages: count, messages_ready: count}
  expect(await run('requeue_messages', 'a')).toMatchObject({exitCode: 0, stderr: ''})
  expect([listWaits(), broker.startedShovels, broker.leftovers]).toEqual([[], [], []])
})

it.each([
  [3, "0 messages remained in 'a'"],
  [5, "0 of the 3 messages processed remained in 'a'"],
])(
  'a requeue of 3 messages, of which the last tick has reported %i and 2 of them held, says: %s',
  async (count, line) => {
    broker.addQueue('b', [], {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'a'})
    const queue = broker.addQueue('a', createMessages(3, {'x-last-death-queue': 'b'}), quorum)
    queue.overrides = {messages: count, messages_ready: count - 2, messages_unacknowledged: 2}
    expect((await run('-q', 'requeue_messages', 'a', '--yes')).stdout).toBe(`3 messages requeued to 'b'\n${line}\n`)
  },
)

describe('a move out of a quorum queue', () => {
  it.each(['1', '2', '3'])('waits for no tick with --count %s', async (count) => {
    expect(await move('--count', count)).toMatchObject({exitCode: 0})
    expect(broker.getPayloads('b')).toHaveLength(Math.min(Number(count), 2))
    expect([listWaits(), broker.leftovers]).toEqual([[], []])
  })

  it('moves the 3 messages that have followed a purge, although the last count covers --count', async () => {
    broker.addQueue('a', createMessages(3), quorum).overrides = {messages: 100, messages_ready: 100}
    expect([(await move('--count', '50')).stdout, listWaits()]).toEqual(['3 messages moved\n', []])
  })

  it.each([
    [1, ['after']],
    [2, []],
  ])('keeps a delivery limit of %i raised for the requeues of its shovel: %j', async (limit, waits) => {
    const policy = {vhost: '/', name: 'limit', pattern: '^a$', 'apply-to': 'queues', priority: 0}
    broker.policies.set('limit', {...policy, definition: {'delivery-limit': limit}})
    await move()
    expect(listWaits()).toEqual(waits)
  })

  it.each([0, 2, 3, 5])('moves all 3 messages before the tick if the last count is %i', async (count) => {
    broker.addQueue('a', createMessages(3), quorum).overrides = {messages: count, messages_ready: count}
    expect((await move()).stdout).toBe('3 messages moved\n')
    expect([listWaits(), broker.getPayloads('b'), broker.leftovers]).toEqual([[], ['m1', 'm2', 'm3'], []])
  })

  it('reports a missing destination at once, and does not touch the source', async () => {
    expect(await run('move_messages', 'a', 'c')).toMatchObject({exitCode: 65})
    expect([listWaits(), broker.writes]).toEqual([[], []])
  })

  it.each([
    [10_000, true],
    [10_001, false],
  ])('with a last count of %i is counted by a peek: %s', async (count, isPeeked) => {
    const queue = broker.addQueue('a', createMessages(3), quorum)
    queue.overrides = {messages: count, messages_ready: count}
    setInterval(() => (queue.overrides = {}), 4000)
    expect((await move()).stdout).toBe('3 messages moved\n')
    expect(broker.writes.includes('POST /queues/a/get')).toBe(isPeeked)
  })

  it('waits for the requeues of its shovel if consumers hold messages, whose attempts are unknown', async () => {
    broker.addQueue('a', createMessages(2), quorum).overrides = {messages: 3, messages_unacknowledged: 1}
    await move()
    expect(listWaits()).toEqual(['after'])
  })

  it.each([{'x-max-length': 100}, {'x-max-length': 100, 'x-overflow': 'reject-publish'}])(
    'counts a destination with %j again under its claim, because another move may have filled it',
    async (args) => {
      broker.addQueue('b', [], {...quorum, ...args})
      expect((await move()).stdout).toBe('2 messages moved\n')
      expect(listWaits()).toEqual(['before', 'before'])
    },
  )

  it.each([
    [100_000, []],
    [70_000, ['before', 'before']],
  ])('into a queue with 30,000 messages that rejects publishes at %i waits %j', async (limit, waits) => {
    const queue = broker.addQueue('b', [], {...quorum, 'x-max-length': limit, 'x-overflow': 'reject-publish'})
    queue.overrides = {messages: 30_000, messages_ready: 30_000}
    expect((await move()).stdout).toBe('2 messages moved\n')
    expect(listWaits().slice(0, 2)).toEqual(waits)
  })

  it('sees the rejected messages although the source still reports an old, lower count', async () => {
    const source = broker.addQueue('a', createMessages(2), quorum)
    source.overrides = {messages: 0, messages_ready: 0}
    const destination = broker.addQueue('b', [], {'x-max-length-bytes': 1000, 'x-overflow': 'reject-publish'})
    broker.once(/^PUT \/parameters/, () => {
      setInterval(() => (source.overrides = {messages: 2, messages_ready: 2}), 3000)
      destination.overrides = {messages: 0, messages_ready: 0}
    })
    const stderr = expect.stringContaining('only 0 of 2 messages could be moved')
    expect(await move('--allow-data-loss')).toMatchObject({exitCode: 3, stderr})
  })

  it.each([0, 1, 5])('moves the current messages although the last count is %i', async (count) => {
    const queue = broker.addQueue('a', createMessages(3), quorum)
    queue.overrides = {messages: count, messages_ready: count}
    setInterval(() => (queue.overrides = {}), 4000)
    expect((await move()).stdout).toBe('3 messages moved\n')
  })

  it('waits for a tick that is longer than the default', async () => {
    broker.on(/^GET \/config/, () => [200, Buffer.from('{quorum_tick_interval,20000}')])
    const queue = broker.addQueue('a', createMessages(3), quorum)
    queue.overrides = {messages: 0, messages_ready: 0}
    setInterval(() => (queue.overrides = {}), 19_000)
    expect((await move()).stdout).toBe('3 messages moved\n')
  })

  it('still reports that nothing was changed if a check fails after its peek', async () => {
    broker.addQueue('a', createMessages(1, {task: 'pdf'}), quorum)
    broker.on(/^GET \/vhost-limits/, () => [200, [{vhost: '/', value: {'max-queues': 2}}]])
    expect(await move('--header', 'task=pdf')).toMatchObject({exitCode: 69})
  })
})
