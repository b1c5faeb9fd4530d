import {once} from 'node:events'
import {type IncomingMessage, request, type ServerResponse} from 'node:http'
import type {ServerOptions} from 'node:https'
import {connect} from 'node:net'
import {pipeline} from 'node:stream/promises'
import {gzipSync} from 'node:zlib'

import {findUnusedPort, Servers} from './servers.ts'

/** The broker's response to a forwarded request. */
export interface UpstreamResponse {
  status: number
  headers: Record<string, string>
  body: Buffer
}

export type ProxyHandler = (request: IncomingMessage, response: ServerResponse, proxy: InterceptingProxy) => unknown

/** Loopback servers between rmqctl and a real broker that inject faults. */
export class InterceptingProxy {
  readonly #servers = new Servers()
  readonly #upstreamUrl: URL
  /** The number of requests received, complete or not. */
  requestCount = 0

  /** @param url the URL of the management API */
  constructor(url: string) {
    this.#upstreamUrl = new URL(url)
  }

  close = () => this.#servers.close()

  /** The methods below start a server and resolve to its URL. */
  async http(handler: ProxyHandler): Promise<string> {
    return `http://127.0.0.1:${await this.#servers.http(this.#withCounting(handler))}`
  }

  async https(options: ServerOptions, handler: ProxyHandler = passThrough): Promise<string> {
    return `https://127.0.0.1:${await this.#servers.https(options, this.#withCounting(handler))}`
  }

  refuseConnections = async (): Promise<string> => `http://127.0.0.1:${await findUnusedPort()}`

  /**
   * Accepts connections and never responds. With `bytes`, it forwards the request and closes the connection after that
   * many response bytes.
   */
  async tcp(bytes?: number): Promise<string> {
    const port = await this.#servers.tcp((socket) => {
      this.requestCount++
      if (bytes === undefined) return
      const upstream = connect(Number(this.#upstreamUrl.port), this.#upstreamUrl.hostname)
      upstream.on('error', () => {})
      socket.pipe(upstream)
      upstream.once('data', (data: Buffer) => socket.end(data.subarray(0, bytes), () => socket.destroy()))
      socket.on('close', () => upstream.destroy())
    })
    return `http://127.0.0.1:${port}`
  }

  /** Resets every connection as soon as it is accepted. */
  async resetConnections(): Promise<string> {
    const port = await this.#servers.tcp((socket) => {
      this.requestCount++
      socket.resetAndDestroy()
    })
    return `http://127.0.0.1:${port}`
  }

  /** Forwards a request to the broker and returns its response. */
  async forward(incoming: IncomingMessage): Promise<UpstreamResponse> {
    const {method, url: path, headers} = incoming
    const {hostname, port, host} = this.#upstreamUrl
    const outgoing = request({hostname, port, method, path, headers: {...headers, host}, agent: false})
    incoming.pipe(outgoing)
    const [response] = (await once(outgoing, 'response')) as [IncomingMessage]
    const chunks: Buffer[] = []
    for await (const chunk of response) chunks.push(chunk as Buffer)
    return {
      status: response.statusCode ?? 0,
      headers: response.headers as Record<string, string>,
      body: Buffer.concat(chunks),
    }
  }

  #withCounting =
    (handler: ProxyHandler) =>
    async (incoming: IncomingMessage, response: ServerResponse): Promise<void> => {
      this.requestCount++
      // The client may close the connection before it has received the whole response.
      response.on('error', () => {})
      const {socket} = incoming
      try {
        await handler(incoming, response, this)
      } catch (error) {
        // A request cannot be forwarded once the client has timed out and closed the connection.
        if (!socket.destroyed || (error as NodeJS.ErrnoException).code !== 'ECONNRESET') throw error
      }
    }
}

/** Forwards the request and relays the broker's response. */
export const passThrough: ProxyHandler = async (request, response, proxy) => {
  const {status, headers, body} = await proxy.forward(request)
  response.writeHead(status, headers).end(body)
}

/** Uses `handler` for the first request, and passes later ones through. */
export const onFirstRequest =
  (handler: ProxyHandler): ProxyHandler =>
  (request, response, proxy) =>
    (proxy.requestCount === 1 ? handler : passThrough)(request, response, proxy)

/** Forwards the request, and closes the connection without a response. */
export const dropResponse: ProxyHandler = async (request, response, proxy) => {
  await proxy.forward(request)
  response.destroy()
}

/** Reads the request, and closes the connection without forwarding it. */
export const dropRequest: ProxyHandler = async (request, response) => {
  request.resume()
  await once(request, 'end')
  response.destroy()
}

/** Forwards the request, and relays the response after a delay. */
export const delayResponse =
  (ms: number): ProxyHandler =>
  async (request, response, proxy) => {
    const {status, headers, body} = await proxy.forward(request)
    setTimeout(() => response.writeHead(status, headers).end(body), ms)
  }

/** Forwards the request, and closes the connection in the middle of the response body. */
export const truncateResponse: ProxyHandler = async (request, response, proxy) => {
  const {status, headers, body} = await proxy.forward(request)
  const half = body.subarray(0, body.length / 2)
  response.writeHead(status === 204 ? 200 : status, {...headers, 'content-length': String(body.length + 10)})
  response.write(half.length > 0 ? half : ' ', () => setTimeout(() => response.destroy(), 50))
}

/** Responds without forwarding the request. */
export const respondWith =
  (status: number, headers: Record<string, string> = {}, body: string | Buffer = ''): ProxyHandler =>
  (request, response) => {
    request.resume()
    response.writeHead(status, headers).end(body)
  }

/** Forwards the request, but sends this response instead of the broker's. */
export const replaceResponse =
  (status: number, headers: Record<string, string> = {}, body = ''): ProxyHandler =>
  async (request, response, proxy) => {
    await proxy.forward(request)
    response.writeHead(status, headers).end(body)
  }

const jsonHeaders = {'content-type': 'application/json'}
const listChunk = '{"name":"x"},'.repeat(50_000)

/** Forwards the request, and responds with a JSON array of about `bytes` bytes, by default an endless one. */
export const sendOversizedResponse =
  (bytes = Number.POSITIVE_INFINITY, isCompressed = false): ProxyHandler =>
  async (request, response, proxy) => {
    await proxy.forward(request)
    response.writeHead(200, {...jsonHeaders, ...(isCompressed && {'content-encoding': 'gzip'})})
    // The client closes the connection when the response is too large.
    await pipeline(generateList(bytes, isCompressed ? gzipSync : Buffer.from), response).catch(() => {})
  }

/** A gzip stream may consist of several members (RFC 1952), so the repeated part is encoded only once. */
function* generateList(bytes: number, encode: (text: string) => Buffer) {
  const chunk = encode(listChunk)
  yield encode('[')
  for (let sentBytes = 0; sentBytes < bytes; sentBytes += listChunk.length) yield chunk
  yield encode('{}]')
}
