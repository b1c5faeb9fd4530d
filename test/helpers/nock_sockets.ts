import {createServer, type IncomingMessage, type ServerResponse} from 'node:http'
import {syncBuiltinESMExports} from 'node:module'
import net from 'node:net'
import {duplexPair} from 'node:stream'
import {buffer} from 'node:stream/consumers'
import tls from 'node:tls'

import nock from 'nock'

const realConnectors = {http: net.connect, https: tls.connect}

/** Repeats a request with `fetch`, which nock intercepts, and writes the response. */
async function forward(scheme: string, request: IncomingMessage, response: ServerResponse) {
  const body = await buffer(request)
  const mocked = await fetch(`${scheme}://${request.headers.host}${request.url}`, {
    method: String(request.method),
    headers: request.headers as Record<string, string>,
    body: body.length > 0 ? body : null,
    redirect: 'manual',
  })
  const bytes = Buffer.from(await mocked.arrayBuffer())
  response.sendDate = false
  response.writeHead(mocked.status, [...mocked.headers].flat()).end(bytes)
}

/** Returns a socket in memory whose requests go to nock. The error of `replyWithError` becomes that of the socket. */
function connectToNock(scheme: string) {
  const [client, server] = duplexPair()
  createServer((request, response) => {
    forward(scheme, request, response).catch((error) => client.destroy(error))
  }).emit('connection', server)
  client.on('close', () => server.destroy())
  setImmediate(() => client.emit(scheme === 'https' ? 'secureConnect' : 'connect'))
  const ignore = () => client
  return Object.assign(client, {
    setKeepAlive: ignore,
    setNoDelay: ignore,
    setTimeout: ignore,
    ref: ignore,
    unref: ignore,
  })
}

/**
 * Activates nock, also for the sockets of undici's pools. nock does this itself from 15.0.1, which requires Node.js 22.
 */
export function activateNock(): void {
  nock.activate()
  // rmqctl passes an object. The proxies of the tests pass the port of a real server.
  const connect = (...args: unknown[]) =>
    typeof args[0] === 'number' ? Reflect.apply(realConnectors.http, net, args) : connectToNock('http')
  Object.assign(net, {connect})
  Object.assign(tls, {connect: () => connectToNock('https')})
  syncBuiltinESMExports()
}

export function restoreNock(): void {
  nock.restore()
  net.connect = realConnectors.http
  tls.connect = realConnectors.https
  syncBuiltinESMExports()
}
