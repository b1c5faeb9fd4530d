import {once} from 'node:events'
import {type AddressInfo, connect, createServer, type Socket} from 'node:net'

/**
 * Called with the method and path of each forwarded request. `dropResponse` withholds the response from the client. If
 * the listener returns a promise, the response is delayed until it resolves.
 */
export type RequestListener = (request: string, dropResponse: () => void) => unknown

/**
 * A TCP proxy for a local port that records HTTP requests. It stops listening when `stopListening` is called, or when
 * the upstream port refuses a connection.
 */
export class TcpProxy {
  readonly #upstreamPort: number
  readonly #sockets = new Set<Socket>()
  #server = createServer()
  #port = 0
  /** The method and path of every forwarded request. */
  readonly requests: string[] = []
  /** The requests whose 2xx response reached the client. */
  readonly succeeded: string[] = []
  onRequest: RequestListener = () => {}

  /** @param upstream the port to forward to */
  constructor(upstream: number) {
    this.#upstreamPort = upstream
  }

  get url() {
    return `http://127.0.0.1:${this.#port}`
  }

  get isListening() {
    return this.#server.listening
  }

  /** Starts listening. After `stopListening`, it reuses the previous port. */
  async open() {
    this.#server = createServer((socket) => this.#relay(socket))
    this.#server.listen(this.#port, '127.0.0.1')
    await once(this.#server, 'listening')
    this.#port = (this.#server.address() as AddressInfo).port
  }

  /** Stops accepting connections. Open connections are left to the upstream server. */
  stopListening() {
    this.#server.close()
  }

  /** Clears the recorded requests and removes the listener. */
  reset() {
    this.requests.length = 0
    this.succeeded.length = 0
    this.onRequest = () => {}
  }

  close() {
    this.stopListening()
    for (const socket of this.#sockets) socket.destroy()
  }

  #relay(client: Socket) {
    const upstream = connect(this.#upstreamPort, '127.0.0.1')
    const destroyBoth = () => [client, upstream].forEach((socket) => void socket.destroy())
    let shouldDropResponse = false
    let lastRequest = ''
    let pendingListener: unknown
    upstream.once('error', ({code}: NodeJS.ErrnoException) => code === 'ECONNREFUSED' && this.stopListening())
    for (const socket of [client, upstream]) {
      this.#sockets.add(socket)
      socket.on('error', destroyBoth).on('close', () => {
        this.#sockets.delete(socket)
        destroyBoth()
      })
    }
    const forwardResponse = (data: Buffer) => {
      client.write(data)
      if (data.toString('latin1', 0, 10) === 'HTTP/1.1 2') this.succeeded.push(lastRequest)
    }
    upstream.on('data', (data: Buffer) => {
      if (shouldDropResponse) destroyBoth()
      else if (pendingListener instanceof Promise) void pendingListener.then(() => forwardResponse(data))
      else forwardResponse(data)
    })
    upstream.once('connect', () =>
      client.on('data', (data) => {
        upstream.write(data)
        const request = /^([A-Z]+ \S+) HTTP\/1\.1\r\n/.exec(data.toString('latin1'))?.[1]
        if (request === undefined) return
        this.requests.push(request)
        lastRequest = request
        pendingListener = this.onRequest(request, () => {
          shouldDropResponse = true
        })
      }),
    )
  }
}
