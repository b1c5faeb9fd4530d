import {afterEach, beforeEach, expect, it, vi} from 'vitest'
import {clock} from '../../../src/lib/clock.js'
import {awaitChannelCounts, type ChannelSnapshot} from '../../../src/operations/snapshot/history.js'

const uncounted = (name: string): ChannelSnapshot => ({name, number: 1, node: 'a', user: 'guest', vhost: '/'})
const counted = (name: string) => ({...uncounted(name), messages_unacknowledged: 0})

beforeEach(() => {
  let now = 0
  vi.spyOn(clock, 'now').mockImplementation(() => now)
  vi.spyOn(clock, 'sleep').mockImplementation(async (ms) => {
    now += ms
  })
})
afterEach(() => vi.restoreAllMocks())

it('does not wait if all channels have counts', async () => {
  expect(await awaitChannelCounts(async () => [counted('a')])).toEqual([counted('a')])
  expect(clock.now()).toBe(0)
})

it('waits for a new channel, but not for one that closes or is opened later', async () => {
  const list = vi.fn(async () => [counted('a'), uncounted('later')])
  list.mockResolvedValueOnce([uncounted('a'), uncounted('closing')])
  expect(await awaitChannelCounts(list)).toEqual([counted('a'), {...uncounted('later'), isOverdue: false}])
  expect(list).toHaveBeenCalledTimes(2)
})

it('marks a channel that has no counts after six seconds', async () => {
  expect(await awaitChannelCounts(async () => [uncounted('a')])).toMatchObject([{isOverdue: true}])
  expect(clock.now()).toBe(6000)
})
