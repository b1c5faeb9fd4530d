import {onTestFinished} from 'vitest'

import type {Broker} from '../broker/index.js'
import {InterceptingProxy, type ProxyHandler} from '../intercepting_proxy.js'

/** Returns a copy of the broker with the URL of a reverse proxy, which runs until the test ends. */
export async function putBehindProxy(broker: Broker, handler: ProxyHandler): Promise<Broker> {
  const proxy = new InterceptingProxy(broker.url)
  onTestFinished(proxy.close)
  return {...broker, url: await proxy.http(handler)}
}
