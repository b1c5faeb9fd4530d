import type {ChildProcessWithoutNullStreams} from 'node:child_process'
import {randomInt} from 'node:crypto'
import {setTimeout as sleep} from 'node:timers/promises'

import {onTestFinished} from 'vitest'

import type {Broker, Outcome} from '../helpers/broker/index.js'
import {Gate} from '../helpers/gate.js'
import {isChange, outcomeOf} from './tripwire.js'

/** Long enough for a request to be answered, and its response to be processed. */
const maxDelayMs = 30

/**
 * Sends a signal to rmqctl at a random moment of its work, however fast the machine is. Unlike with Tripwire, the broker may be in
 * the middle of a request.
 */
export class RandomKiller {
  #onChange: (request: string) => unknown = () => {}

  /** Returns the broker with the URL of a proxy, which runs until the test ends. */
  async watch(broker: Broker): Promise<Broker> {
    const gate = new Gate(broker.managementPort)
    await gate.open()
    onTestFinished(() => gate.close())
    gate.watch = (request) => (isChange(request) ? this.#onChange(request) : undefined)
    return {...broker, url: gate.url}
  }

  /**
   * Sends the signal shortly after one of the first `changes` changes, and waits until the process has ended. The responses to
   * later changes are held back until then, so a process that makes more than `changes` is sure to get the signal.
   *
   * @returns the outcome, and `moment` if the signal was sent, such as `12 ms after PUT /api/queues/shop/jobs`
   */
  async kill(
    child: ChildProcessWithoutNullStreams,
    changes: number,
    signal: NodeJS.Signals = 'SIGKILL',
  ): Promise<Outcome & {moment: string | undefined}> {
    onTestFinished(() => void child.kill('SIGKILL'))
    let remaining = randomInt(1, changes + 1)
    let signalled: Promise<string | undefined> | undefined
    this.#onChange = (request) => {
      if (signalled) return signalled
      if (--remaining > 0) return undefined
      const delayMs = randomInt(maxDelayMs)
      signalled = sleep(delayMs).then(() => (child.kill(signal) ? `${delayMs} ms after ${request}` : undefined))
      return undefined
    }
    const outcome = await outcomeOf(child)
    this.#onChange = () => {}
    return {...outcome, moment: await signalled}
  }
}
