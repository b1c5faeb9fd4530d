import type {Duplex} from 'node:stream'
import type {HttpProxy, Target} from '../../../client/http/options.js'
import {connectToProxy, proxyAuthHeaders} from '../../../client/http/proxied.js'

/**
 * Opens a `CONNECT` tunnel to an HTTPS server through an HTTP proxy. Returns `undefined` if the proxy refuses or fails.
 */
export async function openTunnel(
  {url: {hostname, port}, tls}: Target,
  proxy: HttpProxy,
  timeoutMs: number,
): Promise<Duplex | undefined> {
  const pool = connectToProxy({tls, connectMs: timeoutMs}, proxy, {headersTimeout: timeoutMs})
  const path = `${hostname}:${port || 443}`
  try {
    const {statusCode, socket} = await pool.connect({
      origin: proxy.url.origin,
      path,
      headers: {host: path, ...proxyAuthHeaders(proxy)},
    })
    if (statusCode === 200) return socket
    socket.destroy()
    return undefined
  } catch {
    return undefined
  }
}
