import type {ChildProcessWithoutNullStreams} from 'node:child_process'
import {randomInt} from 'node:crypto'
import {setTimeout as sleep} from 'node:timers/promises'

import {onTestFinished} from 'vitest'

import type {Broker, CommandOutcome} from '../broker/index.ts'
import {TcpProxy} from '../tcp_proxy.ts'
import {collectOutcome, isWriteRequest} from './fault_proxy.ts'

/** Long enough for the broker to respond to a request, and for rmqctl to process the response. */
const maxDelayMs = 30

/**
 * Signals rmqctl at a random point of its work, regardless of the machine's speed. Unlike with `FaultProxy`, the broker
 * may be in the middle of a request.
 */
export class RandomKiller {
  #onWrite: (request: string) => unknown = () => {}

  /** Returns a copy of the broker with the URL of a proxy, which runs until the test ends. */
  async proxy(broker: Broker): Promise<Broker> {
    const proxy = new TcpProxy(broker.managementPort)
    await proxy.open()
    onTestFinished(() => proxy.close())
    proxy.onRequest = (request) => (isWriteRequest(request) ? this.#onWrite(request) : undefined)
    return {...broker, url: proxy.url}
  }

  /**
   * Sends the signal shortly after one of the first `writeCount` writes, and waits until the process exits. Responses
   * to later writes are held back until then, so a process that sends more than `writeCount` writes always gets the
   * signal.
   *
   * @returns the outcome, and `moment` if the signal was sent, such as `12 ms after PUT /api/queues/shop/jobs`
   */
  async kill(
    child: ChildProcessWithoutNullStreams,
    writeCount: number,
    signal: NodeJS.Signals = 'SIGKILL',
  ): Promise<CommandOutcome & {moment: string | undefined}> {
    onTestFinished(() => void child.kill('SIGKILL'))
    let remaining = randomInt(1, writeCount + 1)
    let signalled: Promise<string | undefined> | undefined
    this.#onWrite = (request) => {
      if (signalled) return signalled
      if (--remaining > 0) return undefined
      const delayMs = randomInt(maxDelayMs)
      signalled = sleep(delayMs).then(() => (child.kill(signal) ? `${delayMs} ms after ${request}` : undefined))
      return undefined
    }
    const outcome = await collectOutcome(child)
    this.#onWrite = () => {}
    return {...outcome, moment: await signalled}
  }
}
