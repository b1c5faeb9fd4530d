/**
 * Passes the requests of undici's pools to the stateful fakes, and the others to nock. The pools open no socket, so tests
 * of connections and their limits use `Servers` instead.
 */
import {syncBuiltinESMExports} from 'node:module'
import net from 'node:net'
import {PassThrough} from 'node:stream'
import {setImmediate} from 'node:timers/promises'
import tls from 'node:tls'

import nock from 'nock'
import type {Dispatcher} from 'undici'
import Pool from 'undici/lib/dispatcher/pool.js'

const realConnectors = {http: net.connect, https: tls.connect}

/** A text body is HTML, a buffer is plain text, and any other is JSON. */
export type FakeReply = [status: number, body?: object | string]

/** @returns `undefined` to leave a request to nock */
type FakeServer = (
  method: string,
  url: URL,
  body: Record<string, unknown>,
) => FakeReply | Promise<FakeReply> | undefined

interface RawReply {
  status: number
  headers: Record<string, string>
  bytes: Buffer
}

/**
 * The stateful mocks of the current test, by origin. They get thousands of requests, so they respond directly, which
 * takes a fraction of the time of an interceptor.
 */
export const fakeServers = new Map<string, FakeServer>()

/** Responds before nock to the requests that `fakeServers` leave, whatever their origin. */
export const defaultServer: {respond?: ((url: URL) => FakeReply | undefined) | undefined} = {}

/** Responds to the GET requests that no mock of nock matches. */
export const fallbackServer: {respond?: ((url: URL) => FakeReply | undefined) | undefined} = {}

/** Whether nock has a GET mock with this path, or with a pattern or function, which its keys do not let us evaluate. */
const mayMatchMock = ({origin, pathname}: URL) =>
  nock
    .activeMocks()
    .some(
      (key) => key === `GET ${origin}${pathname}` || (key.startsWith('GET ') && !/^GET \w+:\/\/[^/]+\/api\//.test(key)),
    )

/** nock prefers the mocks that were added first. */
function addLastMock({origin, pathname, searchParams}: URL, [status, body]: FakeReply): nock.Interceptor {
  const interceptor = nock(origin).persist().get(pathname).query(searchParams).optionally()
  interceptor.reply(status, body, {vary: 'origin'})
  return interceptor
}

function encodeReply([status, content]: FakeReply): RawReply {
  if (typeof content === 'string') return {status, headers: {'content-type': 'text/html'}, bytes: Buffer.from(content)}
  if (Buffer.isBuffer(content)) return {status, headers: {'content-type': 'text/plain'}, bytes: content}
  const headers = {vary: 'origin', ...(content && {'content-type': 'application/json'})}
  return {status, headers, bytes: Buffer.from(JSON.stringify(content) ?? '')}
}

async function respond({origin, method, path, headers, body}: Dispatcher.DispatchOptions): Promise<RawReply> {
  const url = new URL(`${origin}${path}`)
  const reply =
    (await fakeServers.get(url.origin)?.(method, url, JSON.parse(String(body || '{}')))) ?? defaultServer.respond?.(url)
  if (reply) return encodeReply(reply)
  const fallback = method === 'GET' ? fallbackServer.respond?.(url) : undefined
  if (fallback && !mayMatchMock(url)) return encodeReply(fallback)
  const lastMock = fallback && addLastMock(url, fallback)
  const response = await fetch(url, {
    method,
    headers: headers as Record<string, string>,
    body: (body as string) || null,
    redirect: 'manual',
  }).finally(() => lastMock && nock.removeInterceptor(lastMock))
  const bytes = Buffer.from(await response.arrayBuffer())
  return {status: response.status, headers: Object.fromEntries(response.headers), bytes}
}

/** The error of `replyWithError` becomes that of the request. */
async function exchange(pool: Pool, request: Dispatcher.DispatchOptions, handler: Dispatcher.DispatchHandler) {
  let isAborted = false
  const abort = (error: Error) => {
    if (!isAborted) handler.onResponseError?.(controller, error)
    isAborted = true
  }
  const controller = {abort} as Dispatcher.DispatchController
  // Concurrent requests all start before the first response, as on a network.
  await setImmediate()
  if (pool.destroyed) return abort(new Error('The client is destroyed'))
  handler.onRequestStart?.(controller, undefined)
  if (isAborted) return
  const reply = await respond(request).catch((error) => abort(error.cause ?? error))
  if (!reply || isAborted) return
  controller.rawHeaders = Object.entries(reply.headers).flat()
  handler.onResponseStart?.(controller, reply.status, reply.headers)
  handler.onResponseData?.(controller, reply.bytes)
  handler.onResponseEnd?.(controller, {})
}

/** Returns a socket that connects to nothing, for the checks of `doctor`. */
function openDummySocket(event: 'connect' | 'secureConnect') {
  const socket = new PassThrough()
  process.nextTick(() => socket.emit(event))
  return Object.assign(socket, {setTimeout: () => socket})
}

/** The proxies of the tests pass the port of a real server, and `fetch`, whose sockets nock intercepts, a `highWaterMark`. */
const stubConnector =
  (connect: typeof net.connect | typeof tls.connect, event: 'connect' | 'secureConnect') =>
  (target: number | object, ...rest: unknown[]) =>
    typeof target === 'number' || 'highWaterMark' in target
      ? Reflect.apply(connect, undefined, [target, ...rest])
      : openDummySocket(event)

export function activateNock(): void {
  nock.activate()
  Object.assign(net, {connect: stubConnector(realConnectors.http, 'connect')})
  Object.assign(tls, {connect: stubConnector(realConnectors.https, 'secureConnect')})
  syncBuiltinESMExports()
  Pool.prototype.dispatch = function (request, handler) {
    // `dispatch` returns at once, and the handler gets the response or the error.
    void exchange(this, request, handler)
    return true
  }
}

export function restoreNock(): void {
  nock.restore()
  net.connect = realConnectors.http
  tls.connect = realConnectors.https
  syncBuiltinESMExports()
  // `Pool` inherits its own method.
  Reflect.deleteProperty(Pool.prototype, 'dispatch')
}
