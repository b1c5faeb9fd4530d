import {setImmediate} from 'node:timers/promises'
import {beforeEach, describe, expect, it, vi} from 'vitest'

import {Termination} from '../../../src/output/termination.ts'

describe.skipIf(process.platform === 'win32')('the early end of the process', () => {
  let events: unknown[]
  let termination: Termination
  let send: (name: NodeJS.Signals) => void

  beforeEach(() => {
    events = []
    const kill = vi.spyOn(process, 'kill').mockImplementation((_, name) => {
      events.push(name)
      return true
    })
    termination = new Termination((notice) => events.push(notice))
    termination.add({report: () => void events.push('report')})
    send = process.listeners('SIGINT').at(-1) as typeof send
    return () => {
      // This removes the signal listeners.
      termination.raise('SIGINT')
      kill.mockRestore()
    }
  })

  /** Adds a hook that runs until the returned function is called. */
  function addSlowHook() {
    let finish = () => {}
    const finished = new Promise<void>((resolve) => {
      finish = resolve
    })
    termination.add({hook: () => finished.then(() => void events.push('hook'))})
    return () => {
      finish()
      return setImmediate()
    }
  }

  it('waits for nothing if no work is deferred', () => {
    send('SIGINT')
    expect(events).toEqual(['report', 'SIGINT'])
  })

  it('waits for deferred work despite a second SIGHUP, but not after a further SIGINT', () => {
    termination.add({deferralNotice: 'Waiting.'})
    send('SIGHUP')
    send('SIGHUP')
    expect(events).toEqual(['Waiting.'])
    send('SIGINT')
    expect(events).toEqual(['Waiting.', 'report', 'SIGINT'])
  })

  it('lets a hook finish despite a second SIGHUP and a failed write', async () => {
    const finishHook = addSlowHook()
    send('SIGHUP')
    send('SIGHUP')
    termination.exitAfterHooks(() => events.push('exit'))
    await finishHook()
    expect(events).toEqual(['hook', 'report', 'SIGHUP'])
  })

  it('lets a hook finish if a signal follows a failed write', async () => {
    const finishHook = addSlowHook()
    termination.exitAfterHooks(() => events.push('exit'))
    send('SIGINT')
    await finishHook()
    expect(events).toEqual(['hook', 'exit'])
  })

  it('abandons a hook at the second SIGINT, but still prints the report', () => {
    addSlowHook()
    send('SIGINT')
    send('SIGINT')
    expect(events).toEqual(['report', 'SIGINT'])
  })
})
