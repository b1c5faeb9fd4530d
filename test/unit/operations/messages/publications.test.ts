import {expect, it, vi} from 'vitest'
import {Publications} from '../../../../src/operations/messages/backup/publications.js'
import {useFakeClock} from '../../../helpers/clock.js'

it.each([1, 32])('estimates the time left of a restore after two seconds, with a concurrency of %d', async (limit) => {
  useFakeClock()
  const publications = new Publications(limit)
  const publish = async (count: number, elapsedMs: number) => {
    for (let index = 0; index < count; index++) await publications.add(undefined, async () => {})
    await publications.settle()
    vi.advanceTimersByTime(elapsedMs)
  }
  await publish(20, 1000)
  expect(publications.describeProgress(1000)).toBe('20 of 1000 messages published')
  await publish(180, 9000)
  expect(publications.describeProgress(1000)).toBe('200 of 1000 messages published, about 40 seconds left')
  expect(publications.describeProgress(undefined)).toBe('200 messages published')
})
