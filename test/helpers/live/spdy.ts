import {readFileSync} from 'node:fs'
import {Duplex} from 'node:stream'
import {constants, deflateRawSync, inflateRawSync} from 'node:zlib'

const frameTypes = {synStream: 1, synReply: 2, rstStream: 3, ping: 6, goAway: 7}
const controlFrame = 0x8003_0000
const finFlag = 1
const syncFlush = {finishFlush: constants.Z_SYNC_FLUSH}

/** Reads the protocol's compression dictionary from a program that implements SPDY, such as kubectl. */
export function readDictionary(program: string): Buffer {
  const bytes = readFileSync(program)
  const start = bytes.indexOf('\0\0\0\x07options\0\0\0\x04head')
  if (start < 0) throw new Error(`${program} contains no SPDY dictionary`)
  return Buffer.from(bytes.subarray(start, start + 1423))
}

function encodeUint32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32BE(value)
  return bytes
}

function parseHeaders(block: Buffer): Record<string, string> {
  let offset = 4
  function readString() {
    const start = offset + 4
    offset = start + block.readUInt32BE(offset)
    return block.toString('utf8', start, offset)
  }
  return Object.fromEntries(Array.from({length: block.readUInt32BE(0)}, () => [readString(), readString()]))
}

/**
 * Serves the part of SPDY/3.1 that Kubernetes uses: only the client opens streams, and there is no flow control. A stream
 * is destroyed when the client resets it or the connection closes.
 *
 * @see https://www.chromium.org/spdy/spdy-protocol/spdy-protocol-draft3-1/
 */
export function serveSpdy(
  socket: Duplex,
  dictionary: Buffer,
  onStream: (stream: Duplex, headers: Record<string, string>) => void,
): void {
  const streams = new Map<number, Duplex>()
  // The header blocks of each direction form one zlib stream, so a block may refer to earlier ones.
  let history = dictionary
  let isFirstStream = true
  let received = Buffer.alloc(0)

  function send(firstWord: number, flags: number, payload: Buffer, onSent = () => {}) {
    const frame = Buffer.concat([encodeUint32(firstWord), encodeUint32((flags << 24) | payload.length), payload])
    socket.write(frame, () => onSent())
  }

  function acceptStream(id: number, compressedHeaders: Buffer) {
    const block = inflateRawSync(compressedHeaders.subarray(isFirstStream ? 6 : 0), {...syncFlush, dictionary: history})
    history = Buffer.concat([history, block]).subarray(-32_768)
    const zlibHeader = Buffer.from(isFirstStream ? '7801' : '', 'hex')
    isFirstStream = false
    const noHeaders = deflateRawSync(encodeUint32(0), syncFlush)
    send(controlFrame + frameTypes.synReply, 0, Buffer.concat([encodeUint32(id), zlibHeader, noHeaders]))
    const stream = new Duplex({
      read() {},
      write: (chunk, _, done) => send(id, 0, chunk, done),
      final: (done) => send(id, finFlag, Buffer.alloc(0), done),
    })
    streams.set(id, stream)
    stream.on('error', () => {}).on('close', () => streams.delete(id))
    onStream(stream, parseHeaders(block))
  }

  function handleFrame(firstWord: number, flags: number, payload: Buffer) {
    switch (firstWord - controlFrame) {
      case frameTypes.synStream:
        return acceptStream(payload.readUInt32BE(0), payload.subarray(10))
      case frameTypes.rstStream:
        return streams.get(payload.readUInt32BE(0))?.destroy()
      case frameTypes.ping:
        return send(firstWord, 0, payload)
      case frameTypes.goAway:
        return socket.end()
      default:
        // A data frame starts with the ID of its stream.
        if (payload.length > 0) streams.get(firstWord)?.push(payload)
        if (flags & finFlag) streams.get(firstWord)?.push(null)
    }
  }

  socket.on('data', (chunk) => {
    received = Buffer.concat([received, chunk])
    while (received.length >= 8) {
      const end = 8 + received.readUIntBE(5, 3)
      if (received.length < end) break
      handleFrame(received.readUInt32BE(0), received.readUInt8(4), received.subarray(8, end))
      received = received.subarray(end)
    }
  })
  socket.on('end', () => socket.destroy())
  socket.on('close', () => {
    for (const stream of streams.values()) stream.destroy()
  })
}
