/** All input from files, stdin and other programs is read here or in `input_streams.ts`. `test/unit/output/input.test.ts` checks that. */

import {isUtf8} from 'node:buffer'
import {promises, readFileSync} from 'node:fs'

import {ToolError} from '../lib/errors.js'

const notText = 'not text in UTF-8, or in UTF-16 with a byte order mark'

/** Input that is not text (65). The message does not quote it, since it may hold secrets. */
export class NotText extends ToolError {
  override name = 'NotText'
  /** Stands where errors of the file system have a code such as ENOENT, so that callers report both alike. */
  readonly code = notText

  /** @param source such as `standard input` */
  constructor(source: string) {
    super(`${source} is ${notText}.`, 'dataError')
  }
}

/** The encoding that a byte order mark names. Without one it is UTF-8. */
export const encodingOf = ([first, second]: Buffer) =>
  first === 0xff && second === 0xfe ? 'utf-16le' : first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'

/** @throws NotText for invalid UTF-8, and for a NUL: a sign of binary data, UTF-32, or UTF-16 without a byte order mark */
export function decodeUtf8(bytes: Buffer, source: string): string {
  if (!isUtf8(bytes) || bytes.includes(0)) throw new NotText(source)
  return bytes.toString()
}

/** @returns a function that converts chunks of UTF-16 to UTF-8, and is told which one is the last */
export function fromUtf16(encoding: string, source: string) {
  const decoder = new TextDecoder(encoding, {fatal: true, ignoreBOM: true})
  return (chunk: Buffer, isLast: boolean): Buffer => {
    try {
      return Buffer.from(decoder.decode(chunk, {stream: !isLast}))
    } catch {
      throw new NotText(source)
    }
  }
}

/** Removes the byte order mark from the start of decoded text. */
export const withoutBom = (text: string) => text.replace(/^\ufeff/, '')

/**
 * Decodes UTF-8, or UTF-16 with a byte order mark, which Windows PowerShell writes. The mark is removed; newlines stay.
 * @param source names the input in the error
 * @throws NotText
 */
export function decodeText(bytes: Buffer, source: string): string {
  const encoding = encodingOf(bytes)
  return withoutBom(decodeUtf8(encoding === 'utf-8' ? bytes : fromUtf16(encoding, source)(bytes, true), source))
}

/** Reads a file as `decodeText` decodes it. @throws NotText, or the error of the file system */
export const readTextFile = async (path: string): Promise<string> => decodeText(await promises.readFile(path), path)

/** The same, synchronously. */
export const readTextFileSync = (path: string): string => decodeText(readFileSync(path), path)
