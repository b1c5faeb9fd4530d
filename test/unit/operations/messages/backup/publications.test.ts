import {setImmediate} from 'node:timers/promises'
import {expect, it, vi} from 'vitest'
import {Publications} from '../../../../../src/operations/messages/backup/publications.ts'
import {useFakeClock} from '../../../../helpers/clock.ts'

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

it('lets the messages in flight finish when it is interrupted, and starts no other', async () => {
  const publications = new Publications(8)
  const publish = vi.fn(() => setImmediate())
  for (const line of [1, 2]) await publications.add(line, publish)
  const interruption = publications.interrupt(() => true)
  void publications.add(3, publish)
  await interruption
  expect(publish).toHaveBeenCalledTimes(2)
  expect([publications.summary, publications.caveat]).toEqual(['2 messages were published, up to line 2', ''])
})

it('names consecutive lines as a range', async () => {
  const publications = new Publications(9)
  const publish = async (line: number) => {
    await setImmediate()
    if (![3, 7].includes(line)) throw new Error('rejected')
  }
  await Promise.all([1, 2, 3, 4, 5, 6, 7].map((line) => publications.add(line, () => publish(line))))
  await publications.settle()
  expect(publications.summary).toBe('2 messages were published, up to line 7 except lines 1-2, 4-6')
})
