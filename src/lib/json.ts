import {byBytes} from './byte_order.js'
import {Float} from './float.js'

/** The JSON values that `parse` returns. */
export type Json = string | number | bigint | boolean | null | Float | readonly Json[] | JsonObject
export interface JsonObject {
  readonly [key: string]: Json
}

/**
 * Finds numbers that JSON.parse would change: those with 16 digits or more, an exponent or a fraction of zeros. It may
 * also match within a string, which only costs time.
 */
const delicateNumber = /(?:^|[[:,])\s*-?(?:\d{16,}|\d+(?:\.\d+)?[eE]|\d+\.0+(?!\d))/

/** In characters. Any JSON up to this length is parsed quickly. */
export const light = 1_000_000

/** The deepest nesting of lists and objects. Recursive functions would overflow the stack far beyond it. */
const deepest = 1000

/** Checks the nesting without recursion. */
export function isTooDeep(text: string): boolean {
  let depth = 0
  let isInString = false
  for (let at = 0; at < text.length; at++) {
    const character = text[at]
    if (character === '"') isInString = !isInString
    else if (character === '\\') at++
    else if (isInString) continue
    else if (character === '[' || character === '{') depth++
    else if (character === ']' || character === '}') depth--
    if (depth > deepest) return true
  }
  return false
}

/** Parses JSON from a user. @throws SyntaxError as `parse` does, and for JSON that is nested too deeply */
export async function parseGiven(text: string): Promise<unknown> {
  if (isTooDeep(text)) throw new SyntaxError('it is nested too deeply')
  return parse(text)
}

/**
 * Parses JSON like Erlang: whole floats (`1.0`, `1.0e5`) become a Float, and integers beyond 2^53 a bigint.
 * @throws SyntaxError, whose message may quote the text
 */
export async function parse(text: string): Promise<unknown> {
  if (!delicateNumber.test(text)) return JSON.parse(text)
  const lossless = await import('lossless-json')
  return lossless.parse(text, undefined, {parseNumber, onDuplicateKey: ({newValue}) => newValue})
}

/** The line and the column of a position in a text, such as `12:5`. */
export function placeIn(text: string, position: number): string {
  const before = text.slice(0, position).split('\n')
  return `${before.length}:${(before.at(-1) ?? '').length + 1}`
}

/**
 * Finds the place from which on a text is no JSON, and says what is wrong there without quoting it. JSON.parse tells the
 * position only of some mistakes.
 */
export async function findMistake(text: string): Promise<{place: string; reason: string}> {
  const position = await findEndOfJson(text)
  const comma = /,\s*$/.exec(text.slice(0, position))
  return comma && /^[\]}]/.test(text.slice(position))
    ? {place: placeIn(text, comma.index), reason: 'this comma is one too many'}
    : {place: placeIn(text, position), reason: 'the JSON is broken here'}
}

async function findEndOfJson(text: string): Promise<number> {
  const {parse} = await import('lossless-json')
  try {
    parse(text)
    return text.length
  } catch (error) {
    const [, position = text.length] = /position (\d+)$/.exec((error as Error).message) ?? []
    return text.length - text.slice(Number(position)).trimStart().length
  }
}

/** Writes JSON that `parse` reads back unchanged: `1.0` for a Float, and all digits of a bigint. */
export async function stringify(value: unknown): Promise<string> {
  if (!isDelicate(value)) return JSON.stringify(value)
  const lossless = await import('lossless-json')
  const float = {test: (item: unknown) => item instanceof Float, stringify: (item: unknown) => digits(item as Float)}
  return lossless.stringify(value, undefined, undefined, [float]) ?? 'null'
}

/** Whether JSON.stringify would fail or lose something. This is faster than a replacer function. */
function isDelicate(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return typeof value === 'bigint'
  return value instanceof Float || Object.values(value).some(isDelicate)
}

export function parseNumber(text: string): Float | number | bigint {
  const value = Number(text)
  if (/[.eE]/.test(text)) return Number.isInteger(value) ? new Float(value) : value
  return Number.isSafeInteger(value) ? value : BigInt(text)
}

function digits({value}: Float): string {
  const text = Object.is(value, -0) ? '-0' : String(value)
  return /[.e]/.test(text) ? text : `${text}.0`
}

export const isObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Float)

/** Returns the same text for equal values: the order of members does not matter, but `10` and `10.0` differ. */
export function canonical(value: Json | undefined): string {
  if (value instanceof Float) return `${value.value}.0`
  if (Array.isArray(value)) return `[${value.map(canonical).join()}]`
  if (!isObject(value)) return typeof value === 'bigint' ? String(value) : (JSON.stringify(value) ?? '')
  const names = Object.keys(value).sort(byBytes)
  return `{${names.map((name) => `${JSON.stringify(name)}:${canonical(value[name])}`).join()}}`
}
