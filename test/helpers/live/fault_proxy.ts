import type {ChildProcessWithoutNullStreams} from 'node:child_process'
import {once} from 'node:events'
import {text} from 'node:stream/consumers'

import {onTestFinished} from 'vitest'

import type {Broker, CommandOutcome} from '../broker/index.ts'
import {InterceptingProxy} from '../intercepting_proxy.ts'

/** A proxy that signals rmqctl after the broker has handled a given request, but before the response reaches rmqctl. */
export class FaultProxy {
  #onHandled = (_request: string) => {}

  /** Returns a copy of the broker with the URL of the proxy, which runs until the test ends. */
  async proxy(broker: Broker): Promise<Broker> {
    const proxy = new InterceptingProxy(broker.url)
    onTestFinished(proxy.close)
    const url = await proxy.http(async (request, response) => {
      const upstreamResponse = await proxy.forward(request).catch(() => undefined)
      if (!upstreamResponse) return response.destroy()
      this.#onHandled(`${request.method} ${request.url}`)
      return response.writeHead(upstreamResponse.status, upstreamResponse.headers).end(upstreamResponse.body)
    })
    return {...broker, url}
  }

  /**
   * Waits until a process is signalled or exits.
   *
   * @param isTarget called with each request, such as `PUT /api/vhosts/orders`
   * @returns the matching request, or `undefined` if there was none, and a promise of the process's outcome
   */
  async signalOnRequest(
    child: ChildProcessWithoutNullStreams,
    signal: NodeJS.Signals,
    isTarget: (request: string) => boolean,
  ) {
    onTestFinished(() => void child.kill('SIGKILL'))
    const outcome = collectOutcome(child)
    const request = await new Promise<string | undefined>((resolve) => {
      this.#onHandled = (handledRequest) => {
        if (isTarget(handledRequest) && child.kill(signal)) resolve(handledRequest)
      }
      child.once('exit', () => resolve(undefined))
    })
    this.#onHandled = () => {}
    return {request, outcome}
  }

  /**
   * Kills a process at its nth write request, counted from 1.
   *
   * @returns the request, or `undefined` if the process exited after fewer writes
   */
  async killAt(writeNumber: number, child: ChildProcessWithoutNullStreams): Promise<string | undefined> {
    let writeCount = 0
    const {request, outcome} = await this.signalOnRequest(
      child,
      'SIGKILL',
      (handledRequest) => isWriteRequest(handledRequest) && ++writeCount === writeNumber,
    )
    const {exitCode, stdout, stderr} = await outcome
    if (request === undefined && exitCode !== 0) throw new Error(`rmqctl has failed by itself: ${stderr}${stdout}`)
    return request
  }
}

/** Whether a request renews a run's lease. The number of renewals depends on timing. */
export const isLeaseRenewal = (request: string) => /^PUT \/api\/queues\/.*\/rmqctl-replacing-/.test(request)

export const isWriteRequest = (request: string) => !request.startsWith('GET ') && !isLeaseRenewal(request)

export async function collectOutcome(child: ChildProcessWithoutNullStreams): Promise<CommandOutcome> {
  const [stdout, stderr, [exitCode]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')])
  return {exitCode, stdout, stderr}
}
