import {once} from 'node:events'
import {connect as connectTcp, type Socket} from 'node:net'

const commandKeys = {
  declarePublisher: 1,
  publish: 2,
  subscribe: 7,
  storeOffset: 10,
  peerProperties: 17,
  saslHandshake: 18,
  saslAuthenticate: 19,
  tune: 20,
  open: 21,
} as const

const encodeUint = (value: number | bigint, bytes: number) => {
  const buffer = Buffer.alloc(8)
  buffer.writeBigUInt64BE(BigInt(value))
  return buffer.subarray(8 - bytes)
}
const encodeString = (content: string) =>
  Buffer.concat([encodeUint(Buffer.byteLength(content), 2), Buffer.from(content)])

/**
 * Implements the subset of the stream protocol that the tests of list commands need. See
 * deps/rabbitmq_stream/docs/PROTOCOL.adoc in https://github.com/rabbitmq/rabbitmq-server.
 */
export class StreamClient {
  #received = Buffer.alloc(0)
  #correlationId = 0
  readonly #pending: {key: number; resolve: (frame: Buffer) => void}[] = []
  readonly #socket: Socket

  private constructor(socket: Socket) {
    this.#socket = socket
    socket.on('error', () => {}).on('data', (chunk: Buffer) => this.#onData(chunk))
  }

  static async open(port: number, vhost: string, username = 'guest', password = 'guest'): Promise<StreamClient> {
    const socket = connectTcp(port, '127.0.0.1')
    await once(socket, 'connect')
    const client = new StreamClient(socket)
    await client.#request(
      'peerProperties',
      encodeUint(2, 4),
      encodeString('product'),
      encodeString('stream ä'),
      encodeString('connection_name'),
      encodeString('n "1"'),
    )
    await client.#request('saslHandshake')
    const saslResponse = Buffer.from(`\0${username}\0${password}`)
    const tuneFrame = client.#nextFrame(commandKeys.tune)
    await client.#request('saslAuthenticate', encodeString('PLAIN'), encodeUint(saslResponse.length, 4), saslResponse)
    client.#send('tune', (await tuneFrame).subarray(4))
    await client.#request('open', encodeString(vhost))
    return client
  }

  declarePublisher = (id: number, reference: string, stream: string) =>
    this.#request('declarePublisher', encodeUint(id, 1), encodeString(reference), encodeString(stream))

  publish(id: number, count: number): void {
    const messages = Array.from({length: count}, (_, i) => [
      encodeUint(i + 1, 8),
      encodeUint(2, 4),
      Buffer.from('hi'),
    ]).flat()
    this.#send('publish', encodeUint(id, 1), encodeUint(count, 4), ...messages)
  }

  /** Subscribes at the first offset. */
  subscribe = (id: number, stream: string, credit: number, properties: Record<string, string> = {}) =>
    this.#request(
      'subscribe',
      ...[
        encodeUint(id, 1),
        encodeString(stream),
        encodeUint(1, 2),
        encodeUint(credit, 2),
        encodeUint(Object.keys(properties).length, 4),
      ],
      ...Object.entries(properties).flat().map(encodeString),
    )

  storeOffset(reference: string, stream: string, offset: number): void {
    this.#send('storeOffset', encodeString(reference), encodeString(stream), encodeUint(offset, 8))
  }

  close(): void {
    this.#socket.destroy()
  }

  async #request(command: keyof typeof commandKeys, ...parts: Buffer[]): Promise<void> {
    const response = this.#nextFrame(commandKeys[command])
    this.#send(command, encodeUint(++this.#correlationId, 4), ...parts)
    const code = (await response).readUInt16BE(8)
    if (code !== 1) throw new Error(`the broker responded with ${code} to ${command}`)
  }

  #send(command: keyof typeof commandKeys, ...parts: Buffer[]): void {
    const frame = Buffer.concat([encodeUint(commandKeys[command], 2), encodeUint(1, 2), ...parts])
    this.#socket.write(Buffer.concat([encodeUint(frame.length, 4), frame]))
  }

  /** Waits for the next frame with this key. */
  #nextFrame(key: number): Promise<Buffer> {
    return new Promise((resolve) => this.#pending.push({key, resolve}))
  }

  #onData(chunk: Buffer): void {
    this.#received = Buffer.concat([this.#received, chunk])
    for (;;) {
      const length = this.#received.length < 4 ? Number.POSITIVE_INFINITY : this.#received.readUInt32BE()
      if (this.#received.length < 4 + length) return
      const frame = this.#received.subarray(4, 4 + length)
      this.#received = this.#received.subarray(4 + length)
      const index = this.#pending.findIndex(({key}) => key === (frame.readUInt16BE() & 0x7fff))
      if (index >= 0) this.#pending.splice(index, 1)[0]?.resolve(frame)
    }
  }
}
