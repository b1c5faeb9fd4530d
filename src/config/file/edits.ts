import {isDeepStrictEqual} from 'node:util'

import {parse, TomlError} from 'smol-toml'

import {ConfigError} from '../../lib/errors.js'
import {readStatements, type Statement} from './statements.js'

export type Value = string | number | boolean | readonly string[]

/** New values by key. `undefined` removes a key. */
export type Changes = ReadonlyMap<string, Value | undefined>

type Tables = Record<string, unknown>

/**
 * Changes a profile in a TOML text, or adds it. Keeps comments and the order.
 * @throws ConfigError for a profile whose notation rmqctl cannot edit
 */
export function withProfile(text: string, name: string, changes: Changes, place: string): string {
  const before: Tables = parse(text)
  const profile = {...(Object.hasOwn(before, name) && (before[name] as Tables))}
  for (const [key, value] of changes) {
    if (value === undefined) delete profile[key]
    else profile[key] = value
  }
  const edited = Object.hasOwn(before, name) ? changeProfile(text, name, changes) : appendProfile(text, name, changes)
  return expectTables(edited, {...before, [name]: profile}, place)
}

/** Sets a key above all profiles, or removes it. @throws ConfigError for a notation that rmqctl cannot edit */
export function withTopKey(text: string, key: string, value: string | undefined, place: string): string {
  const {[key]: _old, ...rest} = parse(text)
  const old = readStatements(text).find((statement) => !statement.isHeader && isPairOf(statement, key))
  const eol = findLineEnd(text)
  if (value === undefined) return expectTables(removeSpans(text, old ? [old] : []), rest, place)
  const edited = old
    ? text.slice(0, old.value.start) + quote(value) + text.slice(old.value.end)
    : `${formatLine(key, value, eol)}${text === '' ? '' : eol}${text}`
  return expectTables(edited, {...rest, [key]: value}, place)
}

/** Removes a profile. @throws ConfigError for a notation that rmqctl cannot edit */
export function withoutProfile(text: string, name: string, place: string): string {
  const {[name]: _gone, ...rest} = parse(text)
  return expectTables(removeSpans(text, findRuns(text, name)), rest, place)
}

function changeProfile(text: string, name: string, changes: Changes): string {
  const statements = readStatements(text)
  const header = statements.findIndex(({isHeader, path}) => isHeader && path.length === 1 && path[0] === name)
  if (header === -1) return text
  const length = statements.slice(header + 1).findIndex(({isHeader}) => isHeader)
  const pairs = statements.slice(header + 1, length === -1 ? undefined : header + 1 + length)
  let edited = text
  const last = (pairs.at(-1) ?? statements[header]) as Statement
  const eol = findLineEnd(text)
  const added: string[] = []
  for (const [key, value] of changes) {
    if (value !== undefined && !pairs.some((pair) => isPairOf(pair, key))) added.push(formatLine(key, value, eol))
  }
  if (added.length > 0) edited = insert(edited, last.end, eol, added.join(''))
  // Backwards, so that the positions of the other pairs stay valid.
  for (const pair of pairs.toReversed()) {
    const key = pair.path[0] ?? ''
    if (pair.path.length !== 1 || !changes.has(key)) continue
    const value = changes.get(key)
    const [span, put] = value === undefined ? [pair, ''] : [pair.value, toToml(value)]
    edited = edited.slice(0, span.start) + put + edited.slice(span.end)
  }
  return edited
}

const isPairOf = ({path}: Statement, key: string) => path.length === 1 && path[0] === key

function appendProfile(text: string, name: string, changes: Changes): string {
  const eol = findLineEnd(text)
  const pairs = [...changes].flatMap(([key, value]) => (value === undefined ? [] : [formatLine(key, value, eol)]))
  const gap = text === '' || /(^|\n)\s*$/.test(text.slice(0, -1)) ? '' : eol
  return insert(text, text.length, eol, `${gap}[${formatKey(name)}]${eol}${pairs.join('')}`)
}

/** The line before may lack its line feed. */
function insert(text: string, at: number, eol: string, lines: string): string {
  const head = text.slice(0, at)
  return `${head}${head === '' || head.endsWith('\n') ? '' : eol}${lines}${text.slice(at)}`
}

interface Span {
  start: number
  end: number
}

/** Finds the parts of the text that belong to a profile, with the comments in them. */
function findRuns(text: string, name: string): Span[] {
  const runs: Span[] = []
  let topic: readonly string[] = []
  let run: Span | undefined
  for (const {isHeader, path, start, end} of readStatements(text)) {
    if (isHeader) topic = path
    if ([...topic, ...path][0] !== name) run = undefined
    else if (run) run.end = end
    else {
      run = {start, end}
      runs.push(run)
    }
  }
  return runs
}

/** Also removes the blank lines after a part, if there are blank lines before it. */
function removeSpans(text: string, spans: readonly Span[]): string {
  let edited = text
  for (const {start, end} of spans.toReversed()) {
    const head = edited.slice(0, start)
    const behind = edited.slice(end)
    const isApart = head === '' || /\n[ \t]*\r?\n$/.test(head)
    edited = head + (isApart ? behind.replace(/^(?:[ \t]*\r?\n)+/, '') : behind)
  }
  return edited
}

/** Checks an edited text with the parser, before it is written. */
function expectTables(text: string, expected: Tables, place: string): string {
  try {
    if (isDeepStrictEqual(toPlainValue(parse(text)), toPlainValue(expected))) return text
  } catch (error) {
    if (!(error instanceof TomlError)) throw error
  }
  throw new ConfigError(`${place} has a notation that rmqctl cannot edit safely: change it by hand.`)
}

/** The parser's objects have no prototype, so they would not compare as equal. */
function toPlainValue(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(toPlainValue)
  if (typeof value !== 'object' || value === null || value instanceof Date) return value
  return new Map(Object.entries(value).map(([key, inner]) => [key, toPlainValue(inner)]))
}

const findLineEnd = (text: string) => (/\r\n/.test(text) ? '\r\n' : '\n')
const formatLine = (key: string, value: Value, eol: string) => `${formatKey(key)} = ${toToml(value)}${eol}`
const formatKey = (key: string) => (/^[\w-]+$/.test(key) ? key : quote(key))

function toToml(value: Value): string {
  if (typeof value === 'string') return quote(value)
  return Array.isArray(value) ? `[${value.map(quote).join(', ')}]` : String(value)
}

const quote = (text: string) => JSON.stringify(text).replaceAll('\u007f', '\\u007F')
