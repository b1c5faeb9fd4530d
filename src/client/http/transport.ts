import type {Dispatcher} from 'undici'
import buildConnector from 'undici/lib/core/connect.js'
import Pool from 'undici/lib/dispatcher/pool.js'
import type {Tls} from './options.js'

export interface ServerOptions {
  url: URL
  tls: Omit<Tls, 'unlock'>
  /** The largest number of connections. */
  sockets: number
  /** The longest time to connect. */
  connectMs: number
  /** The longest time between two bytes of an answer. */
  idleMs: number
  /** The largest answer. */
  bytes: number
}

export const limitsOf = ({sockets, idleMs, bytes}: ServerOptions) =>
  ({connections: sockets, headersTimeout: idleMs, bodyTimeout: idleMs, maxResponseSize: bytes}) satisfies Pool.Options

export const socketOptions = ({
  tls,
  connectMs,
}: Pick<ServerOptions, 'tls' | 'connectMs'>): buildConnector.BuildOptions => ({
  ...tls,
  timeout: connectMs,
  // By default Node.js gives each address of a host 250 ms, which is too short for a distant one.
  autoSelectFamilyAttemptTimeout: 1000,
})

/**
 * Closes a connection at its first error. A server may refuse a certificate after the handshake, and undici would report only
 * that the connection ended.
 */
export const closingOnError =
  (connect: buildConnector.connector): buildConnector.connector =>
  (options, done) =>
    connect(options, (...result) => {
      const [, socket] = result
      socket?.once('error', (error) => socket.destroy(error))
      done(...result)
    })

/** Makes the connections to one server, which are opened when they are needed. */
export const connect = (server: ServerOptions): Dispatcher =>
  new Pool(server.url.origin, {...limitsOf(server), connect: closingOnError(buildConnector(socketOptions(server)))})
