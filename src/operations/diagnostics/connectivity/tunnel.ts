import type {Duplex} from 'node:stream'
import type {HttpProxy, Target} from '../../../client/http/options.js'
import {authorize, connectToProxy} from '../../../client/http/proxied.js'

/** Opens a connection to an HTTPS server through a proxy. Resolves to undefined if the proxy refuses or fails. */
export async function openTunnel(
  {url: {hostname, port}, tls}: Target,
  proxy: HttpProxy,
  limitMs: number,
): Promise<Duplex | undefined> {
  const pool = connectToProxy({tls, connectMs: limitMs}, proxy, {headersTimeout: limitMs})
  const path = `${hostname}:${port || 443}`
  try {
    const {statusCode, socket} = await pool.connect({
      origin: proxy.url.origin,
      path,
      headers: {host: path, ...authorize(proxy)},
    })
    if (statusCode === 200) return socket
    socket.destroy()
    return undefined
  } catch {
    return undefined
  }
}
