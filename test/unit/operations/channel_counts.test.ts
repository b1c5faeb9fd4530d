import {beforeEach, expect, it, vi} from 'vitest'
import {awaitChannelCounts, type ChannelSnapshot} from '../../../src/operations/snapshot/history.ts'
import {useFakeClock} from '../../helpers/clock.ts'
import {management, mockWhoami, notFound} from '../../helpers/management.ts'
import {connectToMock} from '../../helpers/mock_client.ts'
import {mockNetwork} from '../../helpers/network.ts'

const uncounted = (name: string): ChannelSnapshot => ({name, number: 1, node: 'a', user: 'guest', vhost: '/'})
const counted = (name: string) => ({...uncounted(name), messages_unacknowledged: 0})

mockNetwork()

let sleeps: number[]
beforeEach(() => {
  sleeps = useFakeClock()
})
const mockChannel = (name: string) => management().get(`/api/channels/${name}`).query(true)

it('does not wait if all channels have counts', async () => {
  expect(await awaitChannelCounts(connectToMock(), async () => [counted('a')])).toEqual([counted('a')])
  expect(sleeps).toEqual([])
})

it('polls a new channel by itself, and does not wait for one that closes or is opened later', async () => {
  mockWhoami(['monitoring'])
  mockChannel('a').twice().reply(200, uncounted('a'))
  mockChannel('a').reply(200, counted('a'))
  mockChannel('closing').reply(404, notFound)
  const list = vi.fn(async () => [counted('a'), uncounted('later')])
  list.mockResolvedValueOnce([uncounted('a'), uncounted('closing')])
  expect(await awaitChannelCounts(connectToMock(), list)).toEqual([
    counted('a'),
    {...uncounted('later'), isOverdue: false},
  ])
  expect(list).toHaveBeenCalledTimes(2)
})

it('marks a channel that has no counts after six seconds, and looks up none without the monitoring tag', async () => {
  mockWhoami(['management'])
  expect(await awaitChannelCounts(connectToMock(), async () => [uncounted('a')])).toMatchObject([{isOverdue: true}])
  expect(sleeps).toEqual(Array(6).fill(1000))
})
