import {beforeEach, describe, expect, it} from 'vitest'
import {quorumRefreshMs} from '../../../../src/operations/state/counts.js'
import {useFakeClock} from '../../../helpers/clock.js'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.js'
import {mockNetwork} from '../../../helpers/network.js'
import {quorum} from '../../../helpers/replacement.js'
import {run} from '../../../helpers/run.js'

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

it('a requeue that needs the sample counts by it, and waits for no tick before its shovel', async () => {
  broker.addQueue('b', [], {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'a'})
  const queue = broker.addQueue('a', createMessages(3, {'x-last-death-queue': 'b'}), quorum)
  queue.overrides = {messages: 0, messages_ready: 0}
  expect((await run('requeue_messages', 'a', '--yes')).stdout).toContain("3 messages requeued to 'b'")
  expect(listWaits()).toEqual(['after'])
  expect(broker.writes.filter((request) => request === 'POST /queues/a/get')).toHaveLength(1)
})

describe('a move out of a quorum queue', () => {
  it.each(['1', '2'])('waits only for the requeues if the last count covers --count %s', async (count) => {
    await move('--count', count)
    expect([listWaits(), broker.leftovers]).toEqual([['after'], []])
  })

  it('waits only for the requeues if the queue has a single message', async () => {
    broker.addQueue('a', createMessages(1), quorum)
    expect((await move()).stdout).toBe('1 message moved\n')
    expect([listWaits(), broker.leftovers]).toEqual([['after'], []])
  })

  it.each([0, 2, 3, 5])('moves all 3 messages before the tick if the last count is %i', async (count) => {
    broker.addQueue('a', createMessages(3), quorum).overrides = {messages: count, messages_ready: count}
    expect((await move()).stdout).toBe('3 messages moved\n')
    expect([listWaits(), broker.getPayloads('b'), broker.leftovers]).toEqual([['after'], ['m1', 'm2', 'm3'], []])
  })

  it.each([
    ['is missing', 'c', 65],
    ['is too short', 'b', 2],
  ])('does not touch the source if the destination %s', async (_, destination, exitCode) => {
    broker.addQueue('b', [], {...quorum, 'x-max-length': 1})
    expect(await run('move_messages', 'a', destination)).toMatchObject({exitCode})
    expect(broker.writes).toEqual([])
  })

  it('reports a missing destination without waiting for the tick', async () => {
    expect(await run('move_messages', 'a', 'c')).toMatchObject({exitCode: 65})
    expect(listWaits()).toEqual([])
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

  it('waits for the tick if some messages are unacknowledged', async () => {
    broker.addQueue('a', createMessages(2), quorum).overrides = {messages: 3, messages_unacknowledged: 1}
    await move()
    expect(listWaits()[0]).toBe('before')
  })

  it.each([{'x-max-length': 100}, {'x-max-length': 100, 'x-overflow': 'reject-publish'}])(
    'counts a destination with %j in the same tick as the source',
    async (args) => {
      broker.addQueue('b', [], {...quorum, ...args})
      expect((await move()).stdout).toBe('2 messages moved\n')
      expect(listWaits()).toEqual(['before', 'after'])
    },
  )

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
