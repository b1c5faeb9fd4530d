import {SocksClient} from 'socks'
import {type ForwardProxy, isLoopback, type Tunnel} from '../../client/http/options.ts'
import {ConfigError, TimedOut, ToolError} from '../../lib/errors.ts'
import {getHost, getPort} from '../urls.ts'

/** Creates the tunnel through a SOCKS5 proxy (RFC 1928), such as `ssh -D`. The proxy resolves the host of the broker. */
export function createSocksTunnel({url: proxyUrl, source, userinfo}: ForwardProxy): Tunnel {
  const label = `the proxy ${proxyUrl.protocol}//${proxyUrl.host}`
  const proxy = {
    type: 5,
    host: getHost(proxyUrl),
    port: Number(proxyUrl.port || 1080),
    ...(userinfo && {userId: userinfo.username, password: userinfo.password}),
  } as const
  return {
    label,
    protects: (url) => isLoopback(proxy.host) && isLoopback(url.hostname),
    async connect(url, timeoutMs) {
      const destination = {host: getHost(url), port: getPort(url)}
      try {
        const options = {command: 'connect', proxy, destination, timeout: timeoutMs, set_tcp_nodelay: true} as const
        return (await SocksClient.createConnection(options)).socket
      } catch (error) {
        // The library's errors have no code, and they hold its options with the password, so they are not a cause.
        const {message} = error as Error
        // `ssh -D` gives no reason.
        const advice = message === 'Socket closed' ? '; check the host and the port of the URL' : ''
        const explanation = {
          summary: `${label} of ${source} cannot be used for ${url.host}`,
          detail: `${message}${advice}.`,
        }
        if (/authentication/i.test(message)) throw new ConfigError(explanation)
        throw /timed out/.test(message)
          ? new TimedOut('connect', explanation)
          : new ToolError(explanation, 'unavailable')
      }
    },
  }
}
