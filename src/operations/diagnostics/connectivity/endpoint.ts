import type {Duplex} from 'node:stream'
import {type ForwardProxy, isLoopback, type Target} from '../../../client/http/options.ts'
import {connectToProxy, proxyAuthHeaders} from '../../../client/http/proxied.ts'
import type {Settings} from '../../../config/resolve.ts'
import type {Context} from '../../../output/context.ts'
import {checkBroker} from './broker.ts'
import {checkTls} from './certificates.ts'
import {type ConnectivityResult, errorToResult, okResult, warningResult} from './check_results.ts'
import {checkDns, checkTcp, toSocketAddress} from './network.ts'

const maxStepTimeout = 10

/**
 * Checks one endpoint step by step, and stops at the first failure: DNS and TCP (or the tunnel), TLS, and the broker.
 * The TCP connection, the TLS handshake and the first request each time out after at most 10 seconds.
 */
export async function checkEndpoint(
  context: Context,
  target: Target,
  settings: Settings,
): Promise<ConnectivityResult[]> {
  const timeoutMs = Math.min(settings.timeout ?? maxStepTimeout, maxStepTimeout) * 1000
  const results: ConnectivityResult[] = []
  for (const check of [checkNetwork, checkTransport]) {
    results.push(...(await check(target, timeoutMs)))
    if (results.some(({status}) => status === 'failed')) return results
  }
  return [...results, ...(await checkBroker(context, target, settings, timeoutMs))]
}

async function checkNetwork({url, proxy, tunnel}: Target, timeoutMs: number): Promise<ConnectivityResult[]> {
  if (tunnel) {
    try {
      await tunnel.open?.()
      return [okResult('tunnel', `through ${tunnel.label}`)]
    } catch (error) {
      return [errorToResult('tunnel', error)]
    }
  }
  // With an HTTP proxy, this machine connects to the proxy instead of the broker.
  const address = toSocketAddress(proxy?.url ?? url)
  const {result: dnsResult, addresses} = await checkDns(address.host)
  return dnsResult.status === 'failed' ? [dnsResult] : [dnsResult, await checkTcp(address.port, addresses, timeoutMs)]
}

async function checkTransport(target: Target, timeoutMs: number): Promise<ConnectivityResult[]> {
  const {url, proxy, tunnel} = target
  if (url.protocol === 'https:') {
    if (!proxy) return checkTls(target, timeoutMs)
    const socket = await openTunnel(target, proxy, timeoutMs)
    if (socket) return checkTls(target, timeoutMs, socket)
    const proxyLabel = `the proxy ${proxy.url.origin} of ${proxy.source}`
    const detail = `not checked, because ${proxyLabel} did not open a tunnel to ${url.host}`
    return [warningResult('tls', detail, 'see the next check')]
  }
  if (tunnel?.protects(url)) return [okResult('tls', 'none, which is safe inside the tunnel')]
  if (!tunnel && isLoopback(url.hostname)) return [okResult('tls', 'none, which is safe on this machine')]
  const advice = 'use https:// if the broker supports it'
  return [warningResult('tls', 'none: others on the network can read the password', advice)]
}

/** Opens a `CONNECT` tunnel through an HTTP proxy; `undefined` if the proxy refuses or fails. */
async function openTunnel({url, tls}: Target, proxy: ForwardProxy, timeoutMs: number): Promise<Duplex | undefined> {
  const pool = connectToProxy({tls, connectMs: timeoutMs}, proxy, {headersTimeout: timeoutMs})
  const path = `${url.hostname}:${url.port || 443}`
  try {
    const headers = {host: path, ...proxyAuthHeaders(proxy)}
    const {statusCode, socket} = await pool.connect({origin: proxy.url.origin, path, headers})
    if (statusCode === 200) return socket
    socket.destroy()
    return undefined
  } catch {
    return undefined
  }
}
