import {once} from 'node:events'
import {createServer as createHttp, type RequestListener} from 'node:http'
import {createServer as createHttps, type ServerOptions} from 'node:https'
import {type AddressInfo, createServer as createTcp, type Server, type Socket} from 'node:net'

/** Starts real servers on loopback, for tests that nock cannot support. */
export class Servers {
  readonly #running: Array<{server: Server; sockets: Set<Socket>}> = []

  /** The methods below resolve to the port, which is an ephemeral one by default. */
  http = (listener: RequestListener, port = 0): Promise<number> =>
    this.listen(createHttp(withPathProbeResponses(listener)), port)

  https = (options: ServerOptions, listener: RequestListener): Promise<number> =>
    this.listen(createHttps(options, withPathProbeResponses(listener)))

  /** Starts a server that stands in for a reverse proxy that decodes paths. */
  decodingProxy = (listener: RequestListener): Promise<number> => this.listen(createHttp(listener))

  tcp = (onConnection: (socket: Socket) => void): Promise<number> =>
    this.listen(createTcp((socket) => onConnection(socket.on('error', () => {}))))

  async close(): Promise<void> {
    for (const {server, sockets} of this.#running.splice(0)) {
      for (const socket of sockets) socket.destroy()
      server.close()
      await once(server, 'close')
    }
  }

  /** Starts a server of any other kind. */
  async listen(server: Server, port = 0, host = '127.0.0.1'): Promise<number> {
    const sockets = new Set<Socket>()
    server.on('connection', (socket) => sockets.add(socket)).on('tlsClientError', () => {})
    this.#running.push({server, sockets})
    server.listen(port, host)
    await once(server, 'listening')
    return (server.address() as AddressInfo).port
  }
}

/**
 * Responds to the requests with which rmqctl detects a reverse proxy that decodes paths. The listener gets all other
 * requests.
 */
const withPathProbeResponses =
  (listener: RequestListener): RequestListener =>
  (request, response) => {
    if (request.url?.endsWith('/whoami%2F')) response.writeHead(400, {vary: 'origin'}).end()
    else if (request.url?.endsWith('/whoami%252F')) response.writeHead(404).end()
    else listener(request, response)
  }

/** Returns a local port on which nothing is listening. */
export async function findUnusedPort(): Promise<number> {
  const servers = new Servers()
  const port = await servers.tcp(() => {})
  await servers.close()
  return port
}
