import {createServer, type IncomingMessage, request as requestUpstream} from 'node:http'
import {createServer as createSecureServer, type ServerOptions} from 'node:https'
import {connect, type Socket} from 'node:net'

import type {Servers} from './servers.ts'

interface ProxyOptions {
  /** If set to anything but 200, the proxy responds with this status and forwards nothing. */
  status?: number
  onRequest?: (request: IncomingMessage) => void
  /** The certificate and key of a proxy that uses TLS. */
  pair?: ServerOptions
}

/**
 * Starts a forward proxy that sends every request to one local port, regardless of the requested host.
 *
 * @returns its URL
 */
export async function startForwardProxy(
  servers: Servers,
  port: number,
  {status = 200, onRequest = () => {}, pair}: ProxyOptions = {},
) {
  const server = pair ? createSecureServer(pair) : createServer()
  server.on('request', (request, response) => {
    onRequest(request)
    if (status !== 200) return void response.writeHead(status).end()
    const {method, headers, url = ''} = request
    const {'proxy-authorization': _, ...forwardedHeaders} = headers
    const {pathname, search} = new URL(url)
    const path = pathname + search
    const upstream = requestUpstream(
      {port, host: '127.0.0.1', method, headers: forwardedHeaders, path},
      (upstreamResponse) => {
        response.writeHead(upstreamResponse.statusCode ?? 500, upstreamResponse.headers)
        upstreamResponse.pipe(response)
      },
    )
    request.pipe(upstream)
  })
  server.on('connect', (request: IncomingMessage, socket: Socket) => {
    onRequest(request)
    socket.on('error', () => {})
    if (status !== 200) return void socket.end(`HTTP/1.1 ${status} No\r\ncontent-length: 0\r\n\r\n`)
    const upstream = connect(port, '127.0.0.1', () => {
      socket.write('HTTP/1.1 200 OK\r\n\r\n')
      socket.pipe(upstream).pipe(socket)
    })
    upstream.on('error', () => socket.destroy())
  })
  return `${pair ? 'https' : 'http'}://127.0.0.1:${await servers.listen(server)}`
}
