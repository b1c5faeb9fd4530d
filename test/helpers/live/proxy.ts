import {onTestFinished, vi} from 'vitest'

import {callApi} from '../broker/api.ts'
import type {Broker} from '../broker/index.ts'
import {InterceptingProxy, type ProxyHandler} from '../intercepting_proxy.ts'

/** Returns a copy of the broker with the URL of a reverse proxy, which runs until the test ends. */
export async function putBehindProxy(broker: Broker, handler: ProxyHandler): Promise<Broker> {
  const proxy = new InterceptingProxy(broker.url)
  onTestFinished(proxy.close)
  return {...broker, url: await proxy.http(handler)}
}

/** Like `putBehindProxy`, for a broker whose self-deleting shovels end at once, so that one poll is always enough. */
export const withInstantShovels = (broker: Broker): Promise<Broker> =>
  putBehindProxy(broker, async (request, response, proxy) => {
    const {status, headers, body} = await proxy.forward(request)
    const path = request.method === 'PUT' && /^\/api(\/parameters\/shovel\/.*)/.exec(request.url ?? '')?.[1]
    if (path) await vi.waitUntil(async () => (await callApi(broker, 'GET', path)).status === 404, {timeout: 30_000})
    response.writeHead(status, headers).end(body)
  })
