import type {Dispatcher} from 'undici'
import connect from 'undici/lib/api/api-connect.js'
import type buildConnector from 'undici/lib/core/connect.js'
import Pool from 'undici/lib/dispatcher/pool.js'
import ProxyAgent from 'undici/lib/dispatcher/proxy-agent.js'
import {toBasicCredentials} from './auth.ts'
import type {ForwardProxy} from './options.ts'
import type {SocketOptions} from './transport.ts'
import {createConnector, type ServerOptions, toPoolOptions, toSocketOptions, withDestroyOnError} from './transport.ts'

// Normally undici's main module, which is not loaded here, adds this method to every dispatcher.
Pool.prototype.connect = connect

/**
 * Creates a dispatcher that reaches a server through a forward proxy. HTTPS uses a CONNECT tunnel. HTTP uses
 * absolute-form request targets instead, because many proxies allow tunnels only for HTTPS.
 */
export function connectThroughProxy(server: ServerOptions, proxy: ForwardProxy): Dispatcher {
  if (server.url.protocol === 'https:') {
    return new ProxyAgent({
      ...toPoolOptions(server),
      uri: proxy.url.href,
      headers: proxyAuthHeaders(proxy),
      requestTls: toSocketOptions(server),
      clientFactory: () => connectToProxy(server, proxy, {headersTimeout: server.connectMs}),
      factory: (origin, options) => {
        const {connect: openTunnel} = options as {connect: buildConnector.connector}
        return new Pool(origin, {...options, connect: withDestroyOnError(openTunnel)})
      },
    })
  }
  const {host, origin} = server.url
  const headers = {host, ...proxyAuthHeaders(proxy)}
  const toAbsoluteForm = (request: Dispatcher.DispatchOptions): Dispatcher.DispatchOptions => ({
    ...request,
    path: `${origin}${request.path}`,
    headers: {...(request.headers as Record<string, string>), ...headers},
  })
  return connectToProxy(server, proxy, toPoolOptions(server)).compose(
    (dispatch) => (request, handler) => dispatch(toAbsoluteForm(request), handler),
  )
}

/**
 * Creates a pool of connections to a forward proxy. An HTTPS proxy is verified with the configured CA certificates. The
 * client certificate and --insecure apply only to the broker.
 */
export function connectToProxy(
  {tls: {ca, getSystemCa}, connectMs}: SocketOptions,
  {url}: ForwardProxy,
  options: Pool.Options,
): Dispatcher {
  const tls = {rejectUnauthorized: true, ...(ca !== undefined && {ca}), ...(getSystemCa && {getSystemCa})}
  const connector = createConnector({tls, connectMs})
  // With an empty server name, undici verifies the certificate against the proxy's host. Otherwise it would use the
  // broker's name.
  return new Pool(url.origin, {
    ...options,
    connect: (connectOptions, callback) => connector({...connectOptions, servername: ''}, callback),
  })
}

/** Returns the `Proxy-Authorization` header, or no headers if the proxy has no credentials. */
export const proxyAuthHeaders = ({userinfo}: ForwardProxy): Record<string, string> =>
  userinfo ? {'proxy-authorization': toBasicCredentials(userinfo)} : {}
