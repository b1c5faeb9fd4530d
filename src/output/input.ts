/**
 * All input from files, stdin and other programs is read here or in `input_streams.ts`.
 * `test/unit/output/input.test.ts` enforces this.
 */

import {isUtf8} from 'node:buffer'
import {promises, readFileSync} from 'node:fs'

import {ToolError} from '../lib/errors.js'

const notTextReason = 'not text in UTF-8, or in UTF-16 with a byte order mark'

/** Input that is not text (exit code 65). The message does not quote the input, which may contain secrets. */
export class NotText extends ToolError {
  /** Takes the place of a file system error code such as ENOENT, so that callers can report both in the same way. */
  readonly code = notTextReason

  /** @param source such as `standard input` */
  constructor(source: string) {
    super(`${source} is ${notTextReason}.`, 'dataError')
  }
}

/** Detects the encoding from the byte order mark. The default is UTF-8. */
export const detectEncoding = ([first, second]: Buffer) =>
  first === 0xff && second === 0xfe ? 'utf-16le' : first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'

/**
 * @throws NotText for invalid UTF-8, and for a NUL byte, which indicates binary data, UTF-32, or UTF-16 without a byte
 *   order mark
 */
export function decodeUtf8(bytes: Buffer, source: string): string {
  if (!isUtf8(bytes) || bytes.includes(0)) throw new NotText(source)
  return bytes.toString()
}

/** Creates a function that converts successive chunks of UTF-16 to UTF-8. */
export function createUtf16Transcoder(encoding: string, source: string) {
  const decoder = new TextDecoder(encoding, {fatal: true, ignoreBOM: true})
  return (chunk: Buffer, isLast: boolean): Buffer => {
    try {
      return Buffer.from(decoder.decode(chunk, {stream: !isLast}))
    } catch {
      throw new NotText(source)
    }
  }
}

export const stripBom = (text: string) => text.replace(/^\ufeff/, '')

/**
 * Decodes UTF-8, or UTF-16 with a byte order mark, which Windows PowerShell writes. The mark is removed; newlines are
 * unchanged.
 *
 * @param source names the input in the error message
 * @throws NotText
 */
export function decodeText(bytes: Buffer, source: string): string {
  const encoding = detectEncoding(bytes)
  return stripBom(
    decodeUtf8(encoding === 'utf-8' ? bytes : createUtf16Transcoder(encoding, source)(bytes, true), source),
  )
}

/**
 * Reads a file and decodes it with `decodeText`.
 *
 * @throws NotText, or a file system error
 */
export const readTextFile = async (path: string): Promise<string> => decodeText(await promises.readFile(path), path)

/** The synchronous version of `readTextFile`. */
export const readTextFileSync = (path: string): string => decodeText(readFileSync(path), path)
