import type {Target} from '../../../client/http/options.js'
import {isLoopback} from '../../../client/http/options.js'
import type {Settings} from '../../../config/resolve.js'
import type {Io} from '../../../output/io.js'
import {examineBroker} from './broker.js'
import {examineTls} from './certificates.js'
import {ok, type Verdict, warning} from './check_results.js'
import {addressOf, reach, resolveName} from './network.js'
import {openTunnel} from './tunnel.js'

const usualSeconds = 10

/** Checks one endpoint step by step and stops at the first step that fails. */
export async function examine(io: Io, target: Target, settings: Settings): Promise<Verdict[]> {
  const limitMs = Math.min(settings.timeout ?? usualSeconds, usualSeconds) * 1000
  const {url, proxy} = target
  // With a proxy, this machine connects to the proxy and not to the broker.
  const place = addressOf(proxy?.url ?? url)
  const {verdict: name, addresses} = await resolveName(place)
  if (name.verdict === 'failed') return [name]
  const tcp = await reach(place, addresses, limitMs)
  const reached = [name, tcp]
  if (tcp.verdict === 'failed') return reached

  const tls = await examineTransport(target, limitMs)
  if (tls.some(({verdict}) => verdict === 'failed')) return [...reached, ...tls]
  return [...reached, ...tls, ...(await examineBroker(io, target, settings, limitMs))]
}

async function examineTransport(target: Target, limitMs: number): Promise<Verdict[]> {
  const {url, proxy} = target
  if (url.protocol === 'https:') {
    if (!proxy) return examineTls(target, limitMs)
    const socket = await openTunnel(target, proxy, limitMs)
    if (socket) return examineTls(target, limitMs, socket)
    const name = `the proxy ${proxy.url.origin} of ${proxy.source}`
    return [warning('tls', `not checked, because ${name} opens no tunnel to ${url.host}`, 'see the next check')]
  }
  if (isLoopback(url.hostname)) return [ok('tls', 'none, which is safe on this machine')]
  return [warning('tls', 'none: others on the network can read the password', 'use https:// if the broker supports it')]
}
