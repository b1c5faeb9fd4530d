import type {ChildProcessWithoutNullStreams} from 'node:child_process'
import {once} from 'node:events'
import {text} from 'node:stream/consumers'

import {onTestFinished} from 'vitest'

import type {Broker, Outcome} from '../helpers/broker/index.js'
import {Front} from '../helpers/front.js'

/** Stands before brokers, and sends a signal to rmqctl when a broker has done a certain request, before the answer arrives. */
export class Tripwire {
  #onDone = (_request: string) => {}

  /** The same broker, with a URL that leads over the wire until the test ends. */
  async before(broker: Broker): Promise<Broker> {
    const front = new Front(broker.url)
    onTestFinished(front.close)
    const url = await front.client(async (request, response) => {
      const passed = await front.pass(request).catch(() => undefined)
      if (!passed) return response.destroy()
      this.#onDone(`${request.method} ${request.url}`)
      return response.writeHead(passed.status, passed.headers).end(passed.body)
    })
    return {...broker, url}
  }

  /**
   * Waits until a process gets the signal, or ends.
   * @param isMeant gets each request, such as `PUT /api/vhosts/orders`
   * @returns the request, if there was such a one, and how the process will end
   */
  async trip(child: ChildProcessWithoutNullStreams, signal: NodeJS.Signals, isMeant: (request: string) => boolean) {
    onTestFinished(() => void child.kill('SIGKILL'))
    const outcome = outcomeOf(child)
    const request = await new Promise<string | undefined>((resolve) => {
      this.#onDone = (each) => {
        if (isMeant(each) && child.kill(signal)) resolve(each)
      }
      child.once('exit', () => resolve(undefined))
    })
    this.#onDone = () => {}
    return {request, outcome}
  }

  /**
   * Kills a process at one of its changes, counted from 1.
   * @returns the request; nothing if the process has ended with fewer changes
   */
  async killAt(number: number, child: ChildProcessWithoutNullStreams): Promise<string | undefined> {
    let changes = 0
    const {request, outcome} = await this.trip(child, 'SIGKILL', (each) => isChange(each) && ++changes === number)
    const {exitCode, stdout, stderr} = await outcome
    if (request === undefined && exitCode !== 0) throw new Error(`rmqctl has failed by itself: ${stderr}${stdout}`)
    return request
  }
}

/** Whether a request shows that a run lives. How many of them there are depends on the time. */
export const isRenewal = (request: string) => /^PUT \/api\/queues\/.*\/rmqctl-replacing-/.test(request)

export const isChange = (request: string) => !request.startsWith('GET ') && !isRenewal(request)

export async function outcomeOf(child: ChildProcessWithoutNullStreams): Promise<Outcome> {
  const [stdout, stderr, [exitCode]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')])
  return {exitCode, stdout, stderr}
}
