import {afterEach, expect, it, vi} from 'vitest'

import {Shutdown} from '../../../src/output/signals.ts'
import {raiseSignal} from '../../../src/output/termination.ts'
import {simulateWindows} from '../../helpers/platform.ts'

simulateWindows()
afterEach(() => void vi.restoreAllMocks())

it.each([
  ['SIGINT', 130],
  ['SIGHUP', 129],
] as const)('%s runs the shutdown hooks, and exits with %i', (signal, exitCode) => {
  const events: unknown[] = []
  vi.spyOn(process, 'kill').mockReturnValue(true)
  vi.spyOn(process, 'exit').mockImplementation((code) => events.push(code) as never)
  new Shutdown().addHook(() => void events.push('hook'))
  raiseSignal(signal)
  expect(events).toEqual(['hook', exitCode])
})
