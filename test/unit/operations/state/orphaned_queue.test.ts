import {beforeEach, describe, expect, it, vi} from 'vitest'
import {ignoreError, ToolError} from '../../../../src/lib/errors.ts'
import {removeOrphanedQueue} from '../../../../src/operations/state/orphaned_queue.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {accessRefused, FakeBroker, type FakeQueue} from '../../../helpers/fake_broker.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {quorum} from '../../../helpers/replacement.ts'

mockNetwork()

let broker: FakeBroker
let queue: FakeQueue
let probe: Parameters<FakeBroker['on']>[1]
beforeEach(() => {
  useFakeClock()
  broker = new FakeBroker()
  queue = broker.addQueue('orders', [], quorum)
  probe = () => [400, {error: 'bad_request', reason: 'noproc'}]
  broker.on(/^POST \/queues/, (body, names) => probe(body, names))
})

async function isRemovedAfter(action: 'create' | 'delete'): Promise<boolean> {
  await removeOrphanedQueue(connectToMock(), '/', {action, queue: 'orders'}).catch(ignoreError(ToolError))
  return !broker.queues.has('orders')
}

const recover = () => (probe = () => undefined)
const reportStatistics = () => (queue.overrides = {open_files: {}})

describe('a queue whose declaration was interrupted', () => {
  it('is deleted if it has no process and has never reported statistics', async () => {
    expect(await isRemovedAfter('create')).toBe(true)
  })

  it.each<[string, () => unknown]>([
    ['it works', recover],
    ['it recovers while the deletion is held up', () => broker.holdUp(/^DELETE /, recover)],
    ['it is a classic queue', () => (queue.type = 'classic')],
    ['it has reported statistics', reportStatistics],
    [
      'statistics are disabled',
      () =>
        broker.on(/^GET \/channels/, () => [
          400,
          {error: 'bad_request', reason: 'Stats in management UI are disabled on this node'},
        ]),
    ],
    ['one of its members is down', () => (queue.overrides = {members: ['rabbit@one', 'rabbit@two']})],
    ['the user may not read it', () => (probe = () => accessRefused)],
  ])('is kept if %s', async (_, arrange) => {
    arrange()
    expect(await isRemovedAfter('create')).toBe(false)
    expect(broker.requests).toContain('GET /queues/orders')
  })

  it('counts as working if it refuses the probe', async () => {
    probe = () => [400, {error: 'bad_request', reason: 'cannot obtain access to locked queue'}]
    await expect(
      removeOrphanedQueue(connectToMock(), '/', {action: 'create', queue: 'orders'}),
    ).resolves.toBeUndefined()
    expect(broker.queues.has('orders')).toBe(true)
  })

  it('is probed only once if the API cannot return its first message', async () => {
    queue.overrides = {open_files: {}, messages: 1}
    probe = () => (broker.writes.length < 3 ? [500] : undefined)
    await isRemovedAfter('create')
    expect(broker.writes).toEqual(['POST /queues/orders/get'])
  })
})

describe('a queue whose deletion was interrupted', () => {
  beforeEach(() => void reportStatistics())

  it('is deleted if it has no process', async () => {
    expect(await isRemovedAfter('delete')).toBe(true)
  })

  it('is kept if it is merely slow', async () => {
    probe = () => {
      vi.advanceTimersByTime(10_000)
      return new Promise(() => {})
    }
    expect(await isRemovedAfter('delete')).toBe(false)
    expect(broker.writes).toContain('POST /queues/orders/get')
  })
})
