import type {Dispatcher} from 'undici'
import buildConnector from 'undici/lib/core/connect.js'
import Pool from 'undici/lib/dispatcher/pool.js'
import type {ConnectionLimits, TlsOptions, Tunnel} from './options.ts'
import {toConnectionOptions} from './secure_context.ts'
import {withDelayedWasmTiering} from './wasm_tiering.ts'

export interface ServerOptions extends ConnectionLimits {
  url: URL
  tls: Omit<TlsOptions, 'getPassphrase'>
}

export type SocketOptions = Pick<ServerOptions, 'tls' | 'connectMs'>

/** Converts the connection limit, idle timeout and maximum response size to options for undici's `Pool`. */
export const toPoolOptions = ({maxSockets, idleMs, maxResponseBytes}: ServerOptions) =>
  ({
    allowH2: false,
    connections: maxSockets,
    headersTimeout: idleMs,
    bodyTimeout: idleMs,
    maxResponseSize: maxResponseBytes,
  }) satisfies Pool.Options

/** Converts the TLS options and the connect timeout to options for undici's `buildConnector`. */
export const toSocketOptions = ({tls, connectMs}: SocketOptions): buildConnector.BuildOptions => ({
  ...toConnectionOptions(tls),
  // The bundle has no HTTP/2, which undici would offer.
  allowH2: false,
  timeout: connectMs,
  // By default, Node.js allows 250 ms for each address of a host, which is too short for a distant server.
  autoSelectFamilyAttemptTimeout: 1000,
})

/** Creates the function that opens the sockets of a pool. */
export function createConnector(socketOptions: SocketOptions): buildConnector.connector {
  const connector = buildConnector(toSocketOptions(socketOptions))
  // undici compiles its HTTP parser when it gets its first socket.
  return (options, callback) => connector(options, (...result) => withDelayedWasmTiering(() => callback(...result)))
}

function createTunnelConnector(server: ServerOptions, tunnel: Tunnel): buildConnector.connector {
  const startTls = createConnector(server)
  return (options, callback) =>
    tunnel.connect(server.url, server.connectMs).then(
      (socket) =>
        server.url.protocol === 'https:'
          ? startTls({...options, httpSocket: socket}, callback)
          : withDelayedWasmTiering(() => callback(null, socket)),
      (error) => callback(error, null),
    )
}

/**
 * Wraps a connector so that a socket is destroyed with its first error. A server may reject a client certificate after
 * the handshake, and undici would otherwise report only that the connection was closed.
 */
export const withDestroyOnError =
  (connector: buildConnector.connector): buildConnector.connector =>
  (options, callback) =>
    connector(options, (...result) => {
      const [, socket] = result
      socket?.once('error', (error) => socket.destroy(error))
      callback(...result)
    })

/** Creates a connection pool for one server. Connections are opened on demand. */
export const createPool = (server: ServerOptions, tunnel?: Tunnel): Dispatcher =>
  new Pool(server.url.origin, {
    ...toPoolOptions(server),
    connect: withDestroyOnError(tunnel ? createTunnelConnector(server, tunnel) : createConnector(server)),
  })
