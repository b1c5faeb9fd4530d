import type {Dispatcher} from 'undici'
import connect from 'undici/lib/api/api-connect.js'
import buildConnector from 'undici/lib/core/connect.js'
import Pool from 'undici/lib/dispatcher/pool.js'
import ProxyAgent from 'undici/lib/dispatcher/proxy-agent.js'
import type {HttpProxy} from './options.js'
import {closingOnError, limitsOf, type ServerOptions, socketOptions} from './transport.js'

// undici's main module gives this method to every dispatcher.
Pool.prototype.connect = connect

/** Uses a tunnel for https. For http it sends whole URLs to the proxy, since many proxies allow tunnels only for https. */
export function connectThroughProxy(server: ServerOptions, proxy: HttpProxy): Dispatcher {
  if (server.url.protocol === 'https:') {
    return new ProxyAgent({
      ...limitsOf(server),
      uri: proxy.url.href,
      headers: authorize(proxy),
      requestTls: socketOptions(server),
      clientFactory: () => connectToProxy(server, proxy, {headersTimeout: server.connectMs}),
      factory: (origin, options) => {
        const {connect: openTunnel} = options as {connect: buildConnector.connector}
        return new Pool(origin, {...options, connect: closingOnError(openTunnel)})
      },
    })
  }
  const {host, origin} = server.url
  const headers = {host, ...authorize(proxy)}
  const toWhole = (request: Dispatcher.DispatchOptions): Dispatcher.DispatchOptions => ({
    ...request,
    path: `${origin}${request.path}`,
    headers: {...(request.headers as Record<string, string>), ...headers},
  })
  return connectToProxy(server, proxy, limitsOf(server)).compose(
    (dispatch) => (request, handler) => dispatch(toWhole(request), handler),
  )
}

/** Makes the connections to the proxy itself. The client certificate and --insecure are only for the broker. */
export function connectToProxy(
  {tls: {ca}, connectMs}: Pick<ServerOptions, 'tls' | 'connectMs'>,
  {url}: HttpProxy,
  options: Pool.Options,
): Dispatcher {
  const connector = buildConnector({
    ...socketOptions({tls: {rejectUnauthorized: true, ...(ca !== undefined && {ca})}, connectMs}),
  })
  // Without a name, undici expects a certificate for the host of the URL. It would pass the name of the broker.
  return new Pool(url.origin, {...options, connect: (to, done) => connector({...to, servername: ''}, done)})
}

export const authorize = ({authorization}: HttpProxy): Record<string, string> =>
  authorization === undefined ? {} : {'proxy-authorization': authorization}
