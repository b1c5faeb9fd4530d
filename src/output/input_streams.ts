/** Standard input, payloads and lines. They are apart from `input.ts`, which every start loads. */

import {open, readFile} from 'node:fs/promises'
import type {Readable} from 'node:stream'
import {buffer} from 'node:stream/consumers'
import {decodeText, decodeUtf8, encodingOf, fromUtf16, withoutBom} from './input.js'
import type {Io} from './io.js'

type Chunks = AsyncIterable<Buffer | string> | Iterable<Buffer>

/** Reads standard input to its end, as `decodeText` decodes it. @throws NotText */
export const readStdinText = async (io: Io): Promise<string> => decodeText(await readBytes(io, '-'), 'standard input')

/** Opens a file, or standard input for `-`, for `splitLines` or `readTextLines`. @throws the error of the file system */
export const openInput = async (io: Io, path: string): Promise<Readable> =>
  path === '-' ? io.stdin : (await open(path)).createReadStream()

/** Reads a message payload, which is never decoded, from a file or from standard input (`-`). @throws the error of the file system */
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
    yield isFirst ? withoutBom(text) : text
    isFirst = false
  }
}

async function* toUtf8(input: Chunks, source: string): AsyncGenerator<Buffer> {
  let head: Buffer = Buffer.alloc(0)
  let convert: ReturnType<typeof fromUtf16> | undefined
  for await (const chunk of input) {
    head = Buffer.concat([head, Buffer.from(chunk)])
    // A pipe may deliver the first byte of the mark alone. Neither 0xfe nor 0xff occurs in UTF-8.
    if (!convert && head.length < 2 && (head[0] ?? 0xff) >= 0xfe) continue
    convert ??= encodingOf(head) === 'utf-8' ? (bytes) => bytes : fromUtf16(encodingOf(head), source)
    yield convert(head, false)
    head = Buffer.alloc(0)
  }
  yield convert ? convert(head, true) : head
}

/** Splits bytes into lines. A line ends with LF or CRLF; a CR alone belongs to the line. */
export async function* splitLines(input: AsyncIterable<Buffer> | Iterable<Buffer>): AsyncGenerator<Buffer> {
  let parts: Buffer[] = []
  for await (const chunk of input) {
    let start = 0
    for (let end = chunk.indexOf(10); end >= 0; end = chunk.indexOf(10, start)) {
      yield withoutReturn(Buffer.concat([...parts, chunk.subarray(start, end)]))
      parts = []
      start = end + 1
    }
    if (start < chunk.length) parts.push(chunk.subarray(start))
  }
  if (parts.length > 0) yield Buffer.concat(parts)
}

const withoutReturn = (line: Buffer) => (line.at(-1) === 13 ? line.subarray(0, -1) : line)
