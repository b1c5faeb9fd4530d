/**
 * Reads and decodes input from files, stdin and other programs. `test/unit/output/input.test.ts` lists the other
 * modules that may read input themselves.
 */

import {closeSync, createReadStream, openSync, readSync} from 'node:fs'
import {open} from 'node:fs/promises'
import type {Readable} from 'node:stream'

import {ToolError} from '../lib/errors.ts'
import type {Io} from './io.ts'

/**
 * The size limits of input, in megabytes. `settings` is for configuration and credentials, `document` for JSON, and
 * `message` for a payload or a line of a backup. A batch or YAML takes about 100 times its size in memory.
 */
export const inputLimits = {settings: 10, batch: 10, yaml: 30, document: 100, message: 200}

/** Input that cannot be used (exit code 65). The message does not quote the input, which may contain secrets. */
class UnreadableInput extends ToolError {
  readonly code: string

  /**
   * @param source the name of the input, such as `standard input`
   * @param code the reason. It stands in for a file system error code such as ENOENT, so that callers can report both alike.
   */
  constructor(source: string, code: string) {
    super(`${source} is ${code}.`, 'dataError')
    this.code = code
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

const utf16ByMark: Record<string, string> = {fffe: 'utf-16le', feff: 'utf-16be'}
const findUtf16 = (start: Buffer): string | undefined => utf16ByMark[start.toString('hex', 0, 2)]

/** Decodes the successive parts of one input. */
type Decode = (part: Buffer, isLast: boolean) => string

/** Creates a strict decoder, which follows a byte order mark and removes it. It throws NotText. */
function createDecoder(source: string): Decode {
  let decoder: TextDecoder | undefined
  let start: Buffer | undefined
  return (part, isLast) => {
    const bytes = start && !decoder ? Buffer.concat([start, part]) : part
    start = bytes
    // A pipe may deliver the first byte of the mark alone. Neither 0xfe nor 0xff occurs in UTF-8.
    if (!decoder && !isLast && bytes.length === 1 && bytes.readUint8() >= 0xfe) return ''
    decoder ??= new TextDecoder(findUtf16(bytes), {fatal: true})
    try {
      const text = decoder.decode(bytes, {stream: !isLast})
      // NUL indicates binary data, UTF-32, or UTF-16 without a mark.
      if (!text.includes('\0')) return text
    } catch {}
    throw new NotText(source)
  }
}

/**
 * Decodes UTF-8, or UTF-16 with a byte order mark, which Windows PowerShell writes. The mark is removed, and a line that ends
 * with a lone CR gets LF instead.
 *
 * @throws NotText, which names `source`
 */
export const decodeText = (bytes: Buffer, source: string): string =>
  createDecoder(source)(bytes, true).replace(/\r(?!\n)/g, '\n')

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
export const readStdinText = async (io: Io, megabytes = inputLimits.document): Promise<string> =>
  decodeText(await collect(io.stdin, megabytes, 'standard input'), 'standard input')

/** Opens a file, or standard input for `-`, for `readPayloadLines` or `readTextLines`. @throws a file system error */
export const openInput = async (io: Io, path: string): Promise<Readable> =>
  path === '-' ? io.stdin : (await open(path)).createReadStream()

/** Reads a message payload from a file or from standard input (`-`). @throws UnreadableInput, or a file system error */
export const readBytes = async (io: Io, path: string): Promise<Buffer> =>
  collect(await openInput(io, path), inputLimits.message, path === '-' ? 'standard input' : path)

/** Yields the bytes of each line, without LF or CRLF, and without the byte order mark of UTF-8. @throws UnreadableInput */
export async function* readPayloadLines(input: Chunks, source: string): AsyncGenerator<Buffer> {
  let isFirst = true
  // Latin-1 has a character for each byte.
  for await (const line of splitLines(input, source, inputLimits.message, (part) => part.toString('latin1'))) {
    if (isFirst && findUtf16(Buffer.from(line.slice(0, 2), 'latin1')))
      throw new UnreadableInput(source, 'in UTF-16, whose lines cannot be split as bytes: save it as UTF-8')
    const content = isFirst ? line.replace(/^\xef\xbb\xbf/, '') : line
    if (content !== '') yield Buffer.from(withoutNewline(content), 'latin1')
    isFirst = false
  }
}

/** Yields lines without their newlines as they arrive, from UTF-8 or UTF-16. @throws UnreadableInput */
export async function* readTextLines(
  input: Chunks,
  source: string,
  megabytes = inputLimits.settings,
): AsyncGenerator<string, undefined> {
  for await (const line of splitLines(input, source, megabytes, createDecoder(source))) yield withoutNewline(line)
}

/** Yields each line with its LF, as soon as that has arrived. */
async function* splitLines(input: Chunks, source: string, megabytes: number, decode: Decode): AsyncGenerator<string> {
  let [line, size] = ['', 0]
  for await (const chunk of input) {
    const bytes = Buffer.from(chunk)
    // Decoding up to one LF at a time yields the lines before an invalid one.
    for (let start = 0, end = 0; start < bytes.length; start = end) {
      end = bytes.indexOf(10, start) + 1 || bytes.length
      size += end - start
      assertSize(size, megabytes, `a line of ${source}`)
      const [text, next] = decode(bytes.subarray(start, end), false).split('\n')
      line += text
      if (next === undefined) continue
      yield `${line}\n`
      line = next
      size = 0
    }
  }
  line += decode(Buffer.alloc(0), true)
  if (line !== '') yield line
}

const withoutNewline = (line: string) => (line.endsWith('\n') ? line.slice(0, line.endsWith('\r\n') ? -2 : -1) : line)
