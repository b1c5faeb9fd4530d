/**
 * Reads and decodes input from files, stdin and other programs. `test/unit/output/input.test.ts` lists the other
 * modules that may read input themselves.
 */

import {isUtf8} from 'node:buffer'
import {readFileSync} from 'node:fs'
import {open, readFile} from 'node:fs/promises'
import type {Readable} from 'node:stream'
import {buffer} from 'node:stream/consumers'

import {ToolError} from '../lib/errors.js'
import type {Io} from './io.js'

const notTextReason = 'not text in UTF-8, or in UTF-16 with a byte order mark'

/** Input that is not text (exit code 65). The message does not quote the input, which may contain secrets. */
export class NotText extends ToolError {
  /** This stands in for a file system error code such as ENOENT, so that callers can report both in the same way. */
  readonly code = notTextReason

  /** @param source the name of the input, such as `standard input` */
  constructor(source: string) {
    super(`${source} is ${notTextReason}.`, 'dataError')
  }
}

const detectEncoding = ([first, second]: Buffer) =>
  first === 0xff && second === 0xfe ? 'utf-16le' : first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'

/** A NUL byte indicates binary data, UTF-32, or UTF-16 without a byte order mark. */
function decodeUtf8(bytes: Buffer, source: string): string {
  if (!isUtf8(bytes) || bytes.includes(0)) throw new NotText(source)
  return bytes.toString()
}

/** Creates a function that converts successive chunks of UTF-16 to UTF-8. */
function createUtf16Transcoder(encoding: string, source: string) {
  const decoder = new TextDecoder(encoding, {fatal: true, ignoreBOM: true})
  return (chunk: Buffer, isLast: boolean): Buffer => {
    try {
      return Buffer.from(decoder.decode(chunk, {stream: !isLast}))
    } catch {
      throw new NotText(source)
    }
  }
}

const stripBom = (text: string) => text.replace(/^\ufeff/, '')

/**
 * Decodes UTF-8, or UTF-16 with a byte order mark, which Windows PowerShell writes. The mark is removed.
 *
 * @throws NotText, which names `source`
 */
export function decodeText(bytes: Buffer, source: string): string {
  const encoding = detectEncoding(bytes)
  return stripBom(
    decodeUtf8(encoding === 'utf-8' ? bytes : createUtf16Transcoder(encoding, source)(bytes, true), source),
  )
}

/** Reads a file and decodes it with `decodeText`. @throws NotText, or a file system error */
export const readTextFile = async (path: string): Promise<string> => decodeText(await readFile(path), path)

export const readTextFileSync = (path: string): string => decodeText(readFileSync(path), path)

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

/** Yields lines without their newlines as they arrive, decoded as by `decodeText`. @throws NotText */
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
