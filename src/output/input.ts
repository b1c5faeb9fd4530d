/**
 * Reads and decodes input from files, stdin and other programs. `test/unit/output/input.test.ts` lists the other
 * modules that may read input themselves.
 */

import {isUtf8} from 'node:buffer'
import {closeSync, createReadStream, openSync, readSync} from 'node:fs'
import {open} from 'node:fs/promises'
import type {Readable} from 'node:stream'

import {ToolError} from '../lib/errors.js'
import type {Io} from './io.js'

/**
 * The size limits of input, in megabytes. `settings` is for configuration and credentials, `document` for JSON and batches,
 * and `message` for a payload or a line of a backup. The YAML parser needs about 70 times the size of its input in memory.
 */
export const inputLimits = {settings: 10, yaml: 30, document: 100, message: 200}

/** Input that cannot be used (exit code 65). The message does not quote the input, which may contain secrets. */
class UnreadableInput extends ToolError {
  /**
   * @param source the name of the input, such as `standard input`
   * @param code the reason. It stands in for a file system error code such as ENOENT, so that callers can report both alike.
   */
  constructor(
    source: string,
    readonly code: string,
  ) {
    super(`${source} is ${code}.`, 'dataError')
  }
}

export class NotText extends UnreadableInput {
  constructor(source: string) {
    super(source, 'not text in UTF-8, or in UTF-16 with a byte order mark')
  }
}

/** @throws UnreadableInput */
export function assertSize(byteCount: number, megabytes: number, source: string): void {
  if (byteCount > megabytes * 1e6) throw new UnreadableInput(source, `larger than the limit of ${megabytes} MB`)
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
 * Decodes UTF-8, or UTF-16 with a byte order mark, which Windows PowerShell writes. The mark is removed, and a line that ends
 * with a lone CR gets LF instead.
 *
 * @throws NotText, which names `source`
 */
export function decodeText(bytes: Buffer, source: string): string {
  const encoding = detectEncoding(bytes)
  const utf8 = encoding === 'utf-8' ? bytes : createUtf16Transcoder(encoding, source)(bytes, true)
  return stripBom(decodeUtf8(utf8, source)).replace(/\r(?!\n)/g, '\n')
}

/** Reads a file and decodes it with `decodeText`. @throws UnreadableInput, or a file system error */
export const readTextFile = async (path: string, megabytes = inputLimits.settings): Promise<string> =>
  decodeText(await collect(createReadStream(path, {highWaterMark: 1e6}), megabytes, path), path)

export function readTextFileSync(path: string, megabytes = inputLimits.settings): string {
  const file = openSync(path, 'r')
  try {
    // A pipe or a device has no size to check in advance. Memory is used only as far as the buffer is filled.
    const bytes = Buffer.allocUnsafeSlow(megabytes * 1e6 + 1)
    let size = 0
    for (let count = 1; count > 0; size += count) count = readSync(file, bytes.subarray(size))
    assertSize(size, megabytes, path)
    return decodeText(bytes.subarray(0, size), path)
  } finally {
    closeSync(file)
  }
}

type Bytes = AsyncIterable<Buffer> | Iterable<Buffer>
type Chunks = AsyncIterable<Buffer | string> | Iterable<Buffer>

async function collect(input: Chunks, megabytes: number, source: string): Promise<Buffer> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of input) {
    const bytes = Buffer.from(chunk)
    size += bytes.length
    assertSize(size, megabytes, source)
    chunks.push(bytes)
  }
  return Buffer.concat(chunks)
}

/** Reads a document from standard input and decodes it with `decodeText`. @throws UnreadableInput */
export const readStdinText = async (io: Io): Promise<string> =>
  decodeText(await collect(io.stdin, inputLimits.document, 'standard input'), 'standard input')

/** Opens a file, or standard input for `-`, for `readPayloadLines` or `readTextLines`. @throws a file system error */
export const openInput = async (io: Io, path: string): Promise<Readable> =>
  path === '-' ? io.stdin : (await open(path)).createReadStream()

/** Reads a message payload from a file or from standard input (`-`). @throws UnreadableInput, or a file system error */
export const readBytes = async (io: Io, path: string): Promise<Buffer> =>
  collect(await openInput(io, path), inputLimits.message, path === '-' ? 'standard input' : path)

/** Yields the bytes of each line, without the byte order mark of UTF-8. @throws UnreadableInput */
export async function* readPayloadLines(input: Bytes, source: string): AsyncGenerator<Buffer> {
  let isFirst = true
  for await (const line of splitLines(input, source, inputLimits.message)) {
    if (isFirst && detectEncoding(line) !== 'utf-8')
      throw new UnreadableInput(source, 'in UTF-16, whose lines cannot be split as bytes: save it as UTF-8')
    yield isFirst && line.subarray(0, 3).toString() === '\ufeff' ? line.subarray(3) : line
    isFirst = false
  }
}

/** Yields lines without their newlines as they arrive, from UTF-8 or UTF-16. @throws UnreadableInput */
export async function* readTextLines(
  input: Chunks,
  source: string,
  megabytes = inputLimits.settings,
): AsyncGenerator<string, undefined> {
  let isFirst = true
  for await (const line of splitLines(toUtf8(input, source), source, megabytes)) {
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
async function* splitLines(input: Bytes, source: string, megabytes: number): AsyncGenerator<Buffer> {
  let parts: Buffer[] = []
  let size = 0
  let isFirst = true
  for await (const chunk of input) {
    let start = 0
    for (let end = chunk.indexOf(10); end >= 0; end = chunk.indexOf(10, start)) {
      yield stripCarriageReturn(Buffer.concat([...parts, chunk.subarray(start, end)]))
      parts = []
      size = 0
      isFirst = false
      start = end + 1
    }
    size += chunk.length - start
    assertSize(size, megabytes, `a line of ${source}`)
    if (start < chunk.length) parts.push(chunk.subarray(start))
  }
  const last = Buffer.concat(parts)
  // An editor may save an empty file with a byte order mark.
  if (last.length > 0 && !(isFirst && last.equals(Buffer.from('\ufeff')))) yield last
}

const stripCarriageReturn = (line: Buffer) => (line.at(-1) === 13 ? line.subarray(0, -1) : line)
