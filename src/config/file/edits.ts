import {isDeepStrictEqual} from 'node:util'

import {parse, TomlError} from 'smol-toml'

import {ConfigError} from '../../lib/errors.ts'
import {type Span, scanStatements, type TomlStatement} from './statements.ts'

export type ProfileValue = string | number | boolean | readonly string[]

/** The changes to a profile, as new values by key. `undefined` removes a key. */
export type ProfileChanges = ReadonlyMap<string, ProfileValue | undefined>

type Tables = Record<string, unknown>

/**
 * Updates or adds a profile in a TOML document, preserving comments and key order.
 *
 * @param location names what is being edited, for error messages
 * @throws ConfigError (78) if the edited text would not parse to the intended values, because of unusual TOML syntax
 */
export function upsertProfile(text: string, name: string, changes: ProfileChanges, location: string): string {
  const document: Tables = parse(text)
  const profile = {...(Object.hasOwn(document, name) && (document[name] as Tables))}
  for (const [key, value] of changes) {
    if (value === undefined) delete profile[key]
    else profile[key] = value
  }
  const edited = Object.hasOwn(document, name) ? updateProfile(text, name, changes) : appendProfile(text, name, changes)
  return verifyEdit(edited, {...document, [name]: profile}, location)
}

/**
 * Sets a top-level key of a TOML document, or removes it if `value` is `undefined`.
 *
 * @throws ConfigError (78) if the edited text would not parse to the intended values, because of unusual TOML syntax
 */
export function setTopLevelKey(text: string, key: string, value: string | undefined, location: string): string {
  const {[key]: _old, ...remaining} = parse(text)
  const existing = scanStatements(text).find((statement) => !statement.isHeader && hasKey(statement, key))
  const eol = detectLineEnding(text)
  if (value === undefined) return verifyEdit(removeSpans(text, existing ? [existing] : []), remaining, location)
  const edited = existing
    ? text.slice(0, existing.value.start) + quote(value) + text.slice(existing.value.end)
    : `${formatLine(key, value, eol)}${text === '' ? '' : eol}${text}`
  return verifyEdit(edited, {...remaining, [key]: value}, location)
}

/** @throws ConfigError (78) if unusual TOML syntax prevents a safe edit */
export function removeProfile(text: string, name: string, location: string): string {
  const {[name]: _removed, ...remaining} = parse(text)
  return verifyEdit(removeSpans(text, findProfileSpans(text, name)), remaining, location)
}

function updateProfile(text: string, name: string, changes: ProfileChanges): string {
  const statements = scanStatements(text)
  const headerIndex = statements.findIndex(({isHeader, path}) => isHeader && path.length === 1 && path[0] === name)
  if (headerIndex === -1) return text
  const pairCount = statements.slice(headerIndex + 1).findIndex(({isHeader}) => isHeader)
  const pairs = statements.slice(headerIndex + 1, pairCount === -1 ? undefined : headerIndex + 1 + pairCount)
  let edited = text
  const lastStatement = (pairs.at(-1) ?? statements[headerIndex]) as TomlStatement
  const eol = detectLineEnding(text)
  const addedLines: string[] = []
  for (const [key, value] of changes) {
    if (value !== undefined && !pairs.some((pair) => hasKey(pair, key))) addedLines.push(formatLine(key, value, eol))
  }
  if (addedLines.length > 0) edited = insertLines(edited, lastStatement.end, eol, addedLines.join(''))
  // Edit in reverse order, so that the offsets of the remaining pairs stay valid.
  for (const pair of pairs.toReversed()) {
    const key = pair.path[0] ?? ''
    if (pair.path.length !== 1 || !changes.has(key)) continue
    const value = changes.get(key)
    const [span, replacement] = value === undefined ? [pair, ''] : [pair.value, toToml(value)]
    edited = edited.slice(0, span.start) + replacement + edited.slice(span.end)
  }
  return edited
}

const hasKey = ({path}: TomlStatement, key: string) => path.length === 1 && path[0] === key

function appendProfile(text: string, name: string, changes: ProfileChanges): string {
  const eol = detectLineEnding(text)
  const pairs = [...changes].flatMap(([key, value]) => (value === undefined ? [] : [formatLine(key, value, eol)]))
  const separator = text === '' || /(^|\n)\s*$/.test(text.slice(0, -1)) ? '' : eol
  return insertLines(text, text.length, eol, `${separator}[${formatKey(name)}]${eol}${pairs.join('')}`)
}

function insertLines(text: string, offset: number, eol: string, lines: string): string {
  const head = text.slice(0, offset)
  return `${head}${head === '' || head.endsWith('\n') ? '' : eol}${lines}${text.slice(offset)}`
}

/** Finds the spans of the document that belong to a profile, including the comments inside them. */
function findProfileSpans(text: string, name: string): Span[] {
  const spans: Span[] = []
  let tablePath: readonly string[] = []
  let span: Span | undefined
  for (const {isHeader, path, start, end} of scanStatements(text)) {
    if (isHeader) tablePath = path
    if ([...tablePath, ...path][0] !== name) span = undefined
    else if (span) span.end = end
    else {
      span = {start, end}
      spans.push(span)
    }
  }
  return spans
}

/** Removes spans from a document. If a blank line precedes a span, the blank lines after the span are removed too. */
function removeSpans(text: string, spans: readonly Span[]): string {
  let edited = text
  for (const {start, end} of spans.toReversed()) {
    const head = edited.slice(0, start)
    const tail = edited.slice(end)
    const followsBlankLine = head === '' || /\n[ \t]*\r?\n$/.test(head)
    edited = head + (followsBlankLine ? tail.replace(/^(?:[ \t]*\r?\n)+/, '') : tail)
  }
  return edited
}

function verifyEdit(text: string, expected: Tables, location: string): string {
  try {
    // The parser's objects have no prototype, so only their clones compare equal to object literals.
    if (isDeepStrictEqual(structuredClone(parse(text)), structuredClone(expected))) return text
  } catch (error) {
    if (!(error instanceof TomlError)) throw error
  }
  throw new ConfigError(`${location} uses TOML syntax that rmqctl cannot edit safely: edit it manually.`)
}

const detectLineEnding = (text: string) => (/\r\n/.test(text) ? '\r\n' : '\n')
const formatLine = (key: string, value: ProfileValue, eol: string) => `${formatKey(key)} = ${toToml(value)}${eol}`
const formatKey = (key: string) => (/^[\w-]+$/.test(key) ? key : quote(key))

function toToml(value: ProfileValue): string {
  if (typeof value === 'string') return quote(value)
  return Array.isArray(value) ? `[${value.map(quote).join(', ')}]` : String(value)
}

const quote = (text: string) => JSON.stringify(text).replaceAll('\u007f', '\\u007F')
