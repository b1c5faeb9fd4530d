import {EventEmitter} from 'node:events'
import {createServer, type IncomingMessage, type ServerResponse} from 'node:http'
import {syncBuiltinESMExports} from 'node:module'
import net from 'node:net'
import {duplexPair} from 'node:stream'
import tls from 'node:tls'

import nock from 'nock'

const realConnectors = {http: net.connect, https: tls.connect}

/** A text body is HTML, and any other is JSON. */
type FakeReply = [status: number, body?: object | string]

/** @returns `undefined` to leave a request to nock */
type FakeServer = (
  method: string,
  url: URL,
  body: Record<string, unknown>,
) => FakeReply | Promise<FakeReply> | undefined

/**
 * The stateful mocks of the current test, by origin. They get thousands of requests, so they respond directly, which
 * takes half the time of an interceptor.
 */
export const fakeServers = new Map<string, FakeServer>()

/** Emits `request` with the origin before nock gets a request, so that mocks can be added only where they are needed. */
export const nockTraffic = new EventEmitter<{request: [origin: string]}>()

async function respond(scheme: string, request: IncomingMessage, response: ServerResponse) {
  const chunks: Buffer[] = await request.toArray()
  const body = Buffer.concat(chunks)
  const url = new URL(`${scheme}://${request.headers.host}${request.url}`)
  const reply = await fakeServers.get(url.origin)?.(String(request.method), url, JSON.parse(body.toString() || '{}'))
  response.sendDate = false
  if (!reply) {
    nockTraffic.emit('request', url.origin)
    return forward(scheme, request, body, response)
  }
  const [status, content] = reply
  if (typeof content === 'string') response.writeHead(status, {'content-type': 'text/html'}).end(content)
  else if (Buffer.isBuffer(content)) response.writeHead(status, {'content-type': 'text/plain'}).end(content)
  else
    response
      .writeHead(status, {vary: 'origin', ...(content && {'content-type': 'application/json'})})
      .end(JSON.stringify(content))
}

/** Repeats a request with `fetch`, which nock intercepts, and writes the response. */
async function forward(scheme: string, request: IncomingMessage, body: Buffer, response: ServerResponse) {
  const mocked = await fetch(`${scheme}://${request.headers.host}${request.url}`, {
    method: String(request.method),
    headers: request.headers as Record<string, string>,
    body: body.length > 0 ? body : null,
    redirect: 'manual',
  })
  const bytes = Buffer.from(await mocked.arrayBuffer())
  response.writeHead(mocked.status, [...mocked.headers].flat()).end(bytes)
}

/** Returns a socket in memory whose requests go to nock. The error of `replyWithError` becomes that of the socket. */
function connectToNock(scheme: string) {
  const [client, server] = duplexPair()
  createServer((request, response) => {
    respond(scheme, request, response).catch((error) => client.destroy(error))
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
