import type {Target} from '../../../client/http/options.js'
import {isLoopback} from '../../../client/http/options.js'
import type {Settings} from '../../../config/resolve.js'
import type {Io} from '../../../output/io.js'
import {checkBroker} from './broker.js'
import {checkTls} from './certificates.js'
import {type ConnectivityCheckResult, okResult, warningResult} from './check_results.js'
import {checkDns, checkTcp, toSocketAddress} from './network.js'
import {openTunnel} from './tunnel.js'

const maxStepTimeout = 10

/**
 * Checks DNS, TCP, TLS and the broker for one endpoint, and stops at the first step that fails. Each step times out
 * after at most 10 seconds.
 */
export async function checkEndpoint(io: Io, target: Target, settings: Settings): Promise<ConnectivityCheckResult[]> {
  const timeoutMs = Math.min(settings.timeout ?? maxStepTimeout, maxStepTimeout) * 1000
  const {url, proxy} = target
  // With an HTTP proxy, this machine connects to the proxy instead of the broker.
  const address = toSocketAddress(proxy?.url ?? url)
  const {verdict: dnsResult, addresses} = await checkDns(address)
  if (dnsResult.verdict === 'failed') return [dnsResult]
  const tcpResult = await checkTcp(address, addresses, timeoutMs)
  const networkResults = [dnsResult, tcpResult]
  if (tcpResult.verdict === 'failed') return networkResults

  const tlsResults = await checkTransport(target, timeoutMs)
  if (tlsResults.some(({verdict}) => verdict === 'failed')) return [...networkResults, ...tlsResults]
  return [...networkResults, ...tlsResults, ...(await checkBroker(io, target, settings, timeoutMs))]
}

async function checkTransport(target: Target, timeoutMs: number): Promise<ConnectivityCheckResult[]> {
  const {url, proxy} = target
  if (url.protocol === 'https:') {
    if (!proxy) return checkTls(target, timeoutMs)
    const socket = await openTunnel(target, proxy, timeoutMs)
    if (socket) return checkTls(target, timeoutMs, socket)
    const proxyLabel = `the proxy ${proxy.url.origin} of ${proxy.source}`
    return [
      warningResult('tls', `not checked, because ${proxyLabel} opens no tunnel to ${url.host}`, 'see the next check'),
    ]
  }
  if (isLoopback(url.hostname)) return [okResult('tls', 'none, which is safe on this machine')]
  return [
    warningResult('tls', 'none: others on the network can read the password', 'use https:// if the broker supports it'),
  ]
}
