/** Readers for standard input, payloads and lines. */

import {open, readFile} from 'node:fs/promises'
import type {Readable} from 'node:stream'
import {buffer} from 'node:stream/consumers'
import {createUtf16Transcoder, decodeText, decodeUtf8, detectEncoding, stripBom} from './input.js'
import type {Io} from './io.js'

type Chunks = AsyncIterable<Buffer | string> | Iterable<Buffer>

/** Reads all of standard input and decodes it with `decodeText`. @throws NotText */
export const readStdinText = async (io: Io): Promise<string> => decodeText(await readBytes(io, '-'), 'standard input')

/** Opens a file, or standard input for `-`, for `splitLines` or `readTextLines`. @throws a file system error */
export const openInput = async (io: Io, path: string): Promise<Readable> =>
  path === '-' ? io.stdin : (await open(path)).createReadStream()

/** Reads raw bytes, such as a message payload, from a file or from standard input (`-`). @throws a file system error */
export async function readBytes(io: Io, path: string): Promise<Buffer> {
  return path === '-' ? buffer(io.stdin) : readFile(path)
}

/**
 * Yields lines without their newlines as they arrive, decoded as by `decodeText`.
 * @throws NotText when it reaches a line that is not text
 */
export async function* readTextLines(input: Chunks, source: string): AsyncGenerator<string, undefined> {
  let isFirst = true
  for await (const line of splitLines(toUtf8(input, source))) {
    const text = decodeUtf8(line, source)
    yield isFirst ? stripBom(text) : text
    isFirst = false
  }
}

async function* toUtf8(input: Chunks, source: string): AsyncGenerator<Buffer> {
  let pending: Buffer = Buffer.alloc(0)
  let transcode: ReturnType<typeof createUtf16Transcoder> | undefined
  for await (const chunk of input) {
    pending = Buffer.concat([pending, Buffer.from(chunk)])
    // A pipe may deliver the first byte of the byte order mark alone. Neither 0xfe nor 0xff occurs in UTF-8.
    if (!transcode && pending.length < 2 && (pending[0] ?? 0xff) >= 0xfe) continue
    transcode ??=
      detectEncoding(pending) === 'utf-8' ? (bytes) => bytes : createUtf16Transcoder(detectEncoding(pending), source)
    yield transcode(pending, false)
    pending = Buffer.alloc(0)
  }
  yield transcode ? transcode(pending, true) : pending
}

/** Splits bytes into lines. A line ends with LF or CRLF; a lone CR is part of the line. */
export async function* splitLines(input: AsyncIterable<Buffer> | Iterable<Buffer>): AsyncGenerator<Buffer> {
  let parts: Buffer[] = []
  for await (const chunk of input) {
    let start = 0
    for (let end = chunk.indexOf(10); end >= 0; end = chunk.indexOf(10, start)) {
      yield stripCarriageReturn(Buffer.concat([...parts, chunk.subarray(start, end)]))
      parts = []
      start = end + 1
    }
    if (start < chunk.length) parts.push(chunk.subarray(start))
  }
  if (parts.length > 0) yield Buffer.concat(parts)
}

const stripCarriageReturn = (line: Buffer) => (line.at(-1) === 13 ? line.subarray(0, -1) : line)
