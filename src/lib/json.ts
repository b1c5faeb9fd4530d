import {compareBytes} from './byte_order.js'
import {Float} from './float.js'

/** The JSON values that `parse` returns. */
export type Json = string | number | bigint | boolean | null | Float | readonly Json[] | JsonObject
/** A JSON object. To be assignable to it, a type must be declared with `type`, not with `interface`. */
export interface JsonObject {
  readonly [key: string]: Json
}

/** A JSON value that may also contain values of type `T` at any depth. */
export type JsonWith<T> = T | Json | readonly JsonWith<T>[] | JsonObjectWith<T>
export interface JsonObjectWith<T> {
  readonly [key: string]: JsonWith<T>
}

/** Matches numbers that JSON.parse may not preserve. A false match inside a string only costs time. */
const lossyNumberPattern = /(?:^|[[:,])\s*-?(?:\d{16,}|\d+(?:\.\d+)?[eE]|\d+\.0+(?!\d))/

/** The length in characters above which a JSON text needs precautions against high memory use, such as `parseLargeText`. */
export const smallJsonLength = 1_000_000

/** The maximum nesting of arrays and objects. Much deeper nesting would overflow the stack in recursive functions. */
const maxDepth = 1000

/** Finds the deepest nesting of a JSON text, and counts its keys. Does not parse it or recurse. */
function measure(text: string): {deepest: number; keyCount: number} {
  let [depth, deepest, keyCount, isInString] = [0, 0, 0, false]
  for (let index = 0; index < text.length; index++) {
    const character = text[index]
    if (character === '"') isInString = !isInString
    else if (character === '\\') index++
    else if (isInString) continue
    else if (character === ':') keyCount++
    else if (character === '[' || character === '{') deepest = Math.max(deepest, ++depth)
    else if (character === ']' || character === '}') depth--
  }
  return {deepest, keyCount}
}

export const isTooDeep = (text: string): boolean => measure(text).deepest > maxDepth

/** Finds a key that a JSON text sets to two values, of which `parse` has kept the last in `value`. */
export async function findDuplicateKey(
  text: string,
  value: unknown,
): Promise<{key: string; position: string} | undefined> {
  // lossless-json is ten times slower than JSON.parse, so it only looks for a key that is known to be missing.
  if (countKeys(value) === measure(text).keyCount) return undefined
  const duplicates: {key: string; position: number}[] = []
  const lossless = await import('lossless-json')
  lossless.parse(text, undefined, {onDuplicateKey: (duplicate) => void duplicates.push(duplicate)})
  return duplicates[0] && {key: duplicates[0].key, position: formatPosition(text, duplicates[0].position)}
}

function countKeys(value: unknown): number {
  if (Array.isArray(value)) return value.reduce<number>((sum, item) => sum + countKeys(item), 0)
  return isObject(value) ? Object.values(value).reduce<number>((sum, child) => sum + 1 + countKeys(child), 0) : 0
}

/** @throws SyntaxError if the text is invalid or nested too deeply */
export async function parseUserJson(text: string): Promise<unknown> {
  if (isTooDeep(text)) throw new SyntaxError('it is nested too deeply')
  return parse(text)
}

/**
 * Parses JSON as Erlang does: whole floats (`1.0`, `1.0e5`) become a Float, and integers beyond 2^53 a bigint.
 *
 * @throws SyntaxError whose message may quote the input
 */
export async function parse(text: string): Promise<unknown> {
  if (!lossyNumberPattern.test(text)) return JSON.parse(text)
  if (text.length > smallJsonLength) return parseLargeText(text)
  const lossless = await import('lossless-json')
  return lossless.parse(text, undefined, {parseNumber, onDuplicateKey: ({newValue}) => newValue})
}

/**
 * lossless-json would need 30 times the size of the strings in memory. So this turns whole floats and large integers
 * into strings with a unique prefix, and converts them back after JSON.parse.
 */
function parseLargeText(text: string): unknown {
  const marker = crypto.randomUUID().slice(-12)
  const parts: string[] = []
  let [copied, scanned, isInString] = [0, 0, false]
  for (const {0: number, index} of text.matchAll(
    /(?<=^|[[:,\s])-?(?:\d{16,}|\d+(?=\.\d+[eE]|[eE]|\.0+(?!\d)))[\d.eE+-]*/g,
  )) {
    for (; scanned < index; scanned++) {
      if (text[scanned] === '"') isInString = !isInString
      else if (text[scanned] === '\\') scanned++
    }
    if (isInString) continue
    parts.push(text.slice(copied, index), `"${marker}${number}"`)
    copied = index + number.length
  }
  // With a reviver, JSON.parse would keep the source of every value, which doubles the memory use.
  const restore = (value: unknown): unknown => {
    if (typeof value === 'string') return value.startsWith(marker) ? parseNumber(value.slice(marker.length)) : value
    if (typeof value !== 'object' || value === null) return value
    const children = value as Record<string, unknown>
    for (const key of Object.keys(children)) children[key] = restore(children[key])
    return value
  }
  return restore(JSON.parse(parts.concat(text.slice(copied)).join('')))
}

/** Formats an offset in a text as a 1-based line and column, such as `12:5`. */
function formatPosition(text: string, offset: number): string {
  const lines = text.slice(0, offset).split('\n')
  return `${lines.length}:${(lines.at(-1) ?? '').length + 1}`
}

/** Locates the first syntax error, without quoting the text. JSON.parse gives a position only for some errors. */
export async function findSyntaxError(text: string): Promise<{position: string; reason: string}> {
  const offset = await findErrorOffset(text)
  const trailingComma = /,\s*$/.exec(text.slice(0, offset))
  return trailingComma && /^[\]}]/.test(text.slice(offset))
    ? {position: formatPosition(text, trailingComma.index), reason: 'unexpected comma'}
    : {position: formatPosition(text, offset), reason: reasonsByCharacter[text.charAt(offset)] ?? 'invalid JSON'}
}

const reasonsByCharacter: Record<string, string> = {
  '/': 'JSON has no comments',
  '#': 'JSON has no comments',
  "'": 'JSON needs double quotes',
  '\u201c': 'JSON needs straight quotes',
  '\u00a0': 'a no-break space cannot separate JSON',
}

/** Describes why `parseUserJson` has rejected a text, such as `12:5: unexpected comma`, without quoting it. */
export async function describeSyntaxError(text: string): Promise<string> {
  if (isTooDeep(text)) return 'it is nested too deeply'
  const {position, reason} = await findSyntaxError(text)
  return `${position}: ${reason}`
}

async function findErrorOffset(text: string): Promise<number> {
  const {parse} = await import('lossless-json')
  try {
    parse(text, undefined, {onDuplicateKey: ({newValue}) => newValue})
    return text.length
  } catch (error) {
    const [, offset = text.length] = /position (\d+)$/.exec((error as Error).message) ?? []
    return text.length - text.slice(Number(offset)).replace(/^[ \t\r\n]+/, '').length
  }
}

/** Serialises a value so that `parse` restores it exactly, including a Float or a bigint. */
export async function stringify(value: unknown): Promise<string> {
  // Checking first is faster than using a replacer function.
  if (!someScalar(value, (item) => typeof item === 'bigint' || item instanceof Float)) return JSON.stringify(value)
  const lossless = await import('lossless-json')
  const floatStringifier = {
    test: (item: unknown) => item instanceof Float,
    stringify: (item: unknown) => stringifyFloat(item as Float),
  }
  return lossless.stringify(value, undefined, undefined, [floatStringifier]) ?? 'null'
}

/** Whether anything other than an array or an object, at any depth of `value`, matches. */
export function someScalar(value: unknown, isMatch: (scalar: unknown) => boolean): boolean {
  if (!Array.isArray(value) && !isObject(value)) return isMatch(value)
  return Object.values(value).some((child) => someScalar(child, isMatch))
}

/** Parses a JSON number: a whole float becomes a Float, and an integer beyond 2^53 a bigint. */
export function parseNumber(text: string): Float | number | bigint {
  const value = Number(text)
  if (/[.eE]/.test(text)) return Number.isInteger(value) ? new Float(value) : value
  return Number.isSafeInteger(value) ? value : BigInt(text)
}

function stringifyFloat({value}: Float): string {
  const text = Object.is(value, -0) ? '-0' : String(value)
  return /[.e]/.test(text) ? text : `${text}.0`
}

export const isObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Float)

/** Serialises a value for equality comparison. Field order is ignored, but `10` and `10.0` differ. */
export function toCanonicalJson(value: Json | undefined): string {
  if (value instanceof Float) return `${value.value}.0`
  if (Array.isArray(value)) return `[${value.map(toCanonicalJson).join()}]`
  if (!isObject(value)) return typeof value === 'bigint' ? String(value) : (JSON.stringify(value) ?? '')
  const names = Object.keys(value).sort(compareBytes)
  return `{${names.map((name) => `${JSON.stringify(name)}:${toCanonicalJson(value[name])}`).join()}}`
}

/** Whether two values are equal, whatever the order of their fields. */
export function isSameJson(a: Json | undefined, b: Json | undefined): boolean {
  if (a === b) return true
  if (!isObject(a) || !isObject(b)) return toCanonicalJson(a) === toCanonicalJson(b)
  const names = Object.keys(a)
  const isSameField = (name: string) => Object.hasOwn(b, name) && isSameJson(a[name], b[name])
  return names.length === Object.keys(b).length && names.every(isSameField)
}

export const omitUndefined = (fields: Record<string, Json | undefined>): JsonObject =>
  Object.fromEntries(Object.entries(fields).filter((entry): entry is [string, Json] => entry[1] !== undefined))

export const omitFields = (fields: JsonObject, names: readonly string[]): JsonObject =>
  Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)))
