import {connect} from 'node:net'
import type {Broker} from '../helpers/broker/index.ts'
import {type RequestListener, TcpProxy} from '../helpers/tcp_proxy.ts'

/** A proxy in front of each node, through which the suite sees the requests of rmqctl. */
export class NodeProxies {
  readonly #proxies = new Map<Broker, TcpProxy>()
  readonly #timer = setInterval(() => this.#reopen(), 250)
  #onRequest: RequestListener | undefined
  readonly #log: (line: string) => void

  constructor(log: (line: string) => void) {
    this.#log = log
  }

  /** Returns the URL of the proxy for a node, which it starts if necessary. */
  async urlOf(node: Broker): Promise<string> {
    const proxy = this.#proxies.get(node) ?? new TcpProxy(node.managementPort)
    if (this.#proxies.has(node)) return proxy.url
    proxy.onRequest = (request, dropResponse) => {
      this.#log(`${node.node} ${request}`)
      return this.#onRequest?.(request, dropResponse)
    }
    await proxy.open()
    this.#proxies.set(node, proxy)
    return proxy.url
  }

  /**
   * Runs `act` when the first request that `isTrigger` selects has been forwarded, and withholds its response meanwhile.
   *
   * @returns the request, or `undefined` if there was none before `until`
   */
  async intercept(
    isTrigger: (request: string) => boolean,
    until: Promise<unknown>,
    act: (dropResponse: () => void) => Promise<void>,
  ): Promise<string | undefined> {
    let acted: Promise<string> | undefined
    const triggered = new Promise<void>((resolve) => {
      this.#onRequest = (request, dropResponse) => {
        if (acted || !isTrigger(request)) return undefined
        acted = act(dropResponse).then(() => request)
        resolve()
        return acted
      }
    })
    await Promise.race([triggered, until])
    this.#onRequest = undefined
    return acted
  }

  /** A proxy refuses connections once its node does. This makes it follow the node back. */
  #reopen(): void {
    for (const [node, proxy] of this.#proxies) {
      if (proxy.isListening) continue
      const probe = connect(node.managementPort, '127.0.0.1', () => {
        probe.destroy()
        if (this.#proxies.has(node) && !proxy.isListening) proxy.open().catch(() => {})
      }).on('error', () => {})
    }
  }

  close(): void {
    clearInterval(this.#timer)
    for (const proxy of this.#proxies.values()) proxy.close()
    this.#proxies.clear()
  }
}
