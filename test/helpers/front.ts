import {once} from 'node:events'
import {type IncomingMessage, request, type ServerResponse} from 'node:http'
import type {ServerOptions} from 'node:https'
import {connect} from 'node:net'
import {Readable} from 'node:stream'
import {pipeline} from 'node:stream/promises'
import {createGzip} from 'node:zlib'

import {findUnusedPort, Servers} from './servers.js'

/** The broker's answer to a request that was passed on. */
export interface Passed {
  status: number
  headers: Record<string, string>
  body: Buffer
}

export type Behaviour = (request: IncomingMessage, response: ServerResponse, front: Front) => unknown

/** Servers on loopback that stand between rmqctl and a real broker, and behave badly. */
export class Front {
  readonly #servers = new Servers()
  readonly #broker: URL
  /** how many requests have arrived, complete or not */
  requests = 0

  /** @param url the URL of the management API */
  constructor(url: string) {
    this.#broker = new URL(url)
  }

  close = () => this.#servers.close()

  /** The methods below start a server and resolve to its URL. */
  async client(behave: Behaviour): Promise<string> {
    return `http://127.0.0.1:${await this.#servers.client(this.#counted(behave))}`
  }

  async https(options: ServerOptions, behave: Behaviour = passOn): Promise<string> {
    return `https://127.0.0.1:${await this.#servers.https(options, this.#counted(behave))}`
  }

  refusing = async (): Promise<string> => `http://127.0.0.1:${await findUnusedPort()}`

  /** Accepts connections without answering. With `bytes`, it passes on data until the broker has sent that many bytes. */
  async tcp(bytes?: number): Promise<string> {
    const port = await this.#servers.tcp((socket) => {
      this.requests++
      if (bytes === undefined) return
      const broker = connect(Number(this.#broker.port), this.#broker.hostname)
      broker.on('error', () => {})
      socket.pipe(broker)
      broker.once('data', (data: Buffer) => socket.end(data.subarray(0, bytes), () => socket.destroy()))
      socket.on('close', () => broker.destroy())
    })
    return `http://127.0.0.1:${port}`
  }

  /** Closes every connection as soon as it is open. */
  async dropping(): Promise<string> {
    const port = await this.#servers.tcp((socket) => {
      this.requests++
      socket.resetAndDestroy()
    })
    return `http://127.0.0.1:${port}`
  }

  /** Sends a request to the broker and returns its answer. */
  async pass(incoming: IncomingMessage): Promise<Passed> {
    const {method, url: path, headers} = incoming
    const {hostname, port, host} = this.#broker
    const outgoing = request({hostname, port, method, path, headers: {...headers, host}, agent: false})
    incoming.pipe(outgoing)
    const [answer] = (await once(outgoing, 'response')) as [IncomingMessage]
    const chunks: Buffer[] = []
    for await (const chunk of answer) chunks.push(chunk as Buffer)
    return {
      status: answer.statusCode ?? 0,
      headers: answer.headers as Record<string, string>,
      body: Buffer.concat(chunks),
    }
  }

  #counted =
    (behave: Behaviour) =>
    async (incoming: IncomingMessage, response: ServerResponse): Promise<void> => {
      this.requests++
      // The client may close the connection before it has the whole answer.
      response.on('error', () => {})
      await behave(incoming, response, this)
    }
}

/** Passes on the broker's answer. */
export const passOn: Behaviour = async (request, response, front) => {
  const {status, headers, body} = await front.pass(request)
  response.writeHead(status, headers).end(body)
}

/** Behaves badly once, and then passes requests on. */
export const atFirst =
  (behave: Behaviour): Behaviour =>
  (request, response, front) =>
    (front.requests === 1 ? behave : passOn)(request, response, front)

/** Passes the request on, and closes the connection without an answer. */
export const dropAfterwards: Behaviour = async (request, response, front) => {
  await front.pass(request)
  response.destroy()
}

/** Reads the request, and closes the connection without passing it on. */
export const drop: Behaviour = async (request, response) => {
  request.resume()
  await once(request, 'end')
  response.destroy()
}

/** Passes the request on, and sends the answer after a delay. */
export const delay =
  (ms: number): Behaviour =>
  async (request, response, front) => {
    const {status, headers, body} = await front.pass(request)
    setTimeout(() => response.writeHead(status, headers).end(body), ms)
  }

/** Passes the request on, and closes the connection within the body of the answer. */
export const breakOff: Behaviour = async (request, response, front) => {
  const {status, headers, body} = await front.pass(request)
  const half = body.subarray(0, body.length / 2)
  response.writeHead(status === 204 ? 200 : status, {...headers, 'content-length': String(body.length + 10)})
  response.write(half.length > 0 ? half : ' ', () => setTimeout(() => response.destroy(), 50))
}

/** Answers without passing the request on. */
export const answer =
  (status: number, headers: Record<string, string> = {}, body: string | Buffer = ''): Behaviour =>
  (request, response) => {
    request.resume()
    response.writeHead(status, headers).end(body)
  }

/** Passes the request on, but sends this answer instead of the broker's. */
export const answerAfterwards =
  (status: number, headers: Record<string, string> = {}, body = ''): Behaviour =>
  async (request, response, front) => {
    await front.pass(request)
    response.writeHead(status, headers).end(body)
  }

const json = {'content-type': 'application/json'}
const block = Buffer.from('{"name":"x"},'.repeat(50_000))

/** Passes the request on, and sends a list of so many bytes, or an endless one. */
export const flood =
  (bytes = Number.POSITIVE_INFINITY, isPacked = false): Behaviour =>
  async (request, response, front) => {
    await front.pass(request)
    response.writeHead(200, {...json, ...(isPacked && {'content-encoding': 'gzip'})})
    const list = Readable.from(blocks(bytes))
    // The client closes the connection when the answer is too large.
    await (isPacked ? pipeline(list, createGzip({level: 1}), response) : pipeline(list, response)).catch(() => {})
  }

function* blocks(bytes: number) {
  yield '['
  for (let sent = 0; sent < bytes; sent += block.length) yield block
  yield '{}]'
}
