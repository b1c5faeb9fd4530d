import {expect, it, vi} from 'vitest'
import {generateTemporaryName, maxTemporaryAgeMs, mayBeInUse} from '../../../src/operations/temporary.ts'
import {useFakeClock} from '../../helpers/clock.ts'

it('a temporary object counts as in use for a day, so that doctor does not advise its deletion', () => {
  useFakeClock()
  const name = generateTemporaryName('move')
  expect(mayBeInUse(name)).toBe(true)
  vi.advanceTimersByTime(maxTemporaryAgeMs + 1)
  expect(mayBeInUse(name)).toBe(false)
})
