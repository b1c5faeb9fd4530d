import {parse} from 'smol-toml'

/** A range of offsets in a document. */
export interface Span {
  start: number
  end: number
}

/** A table header or key/value pair in a TOML document. It spans whole lines, including the final newline. */
export interface TomlStatement extends Span {
  isHeader: boolean
  /** The dotted key. For a pair, it does not include the key of the enclosing table. */
  path: readonly string[]
  /** The span of a pair's value, without any trailing comment. */
  value: Span
}

/** Lists the statements of a valid TOML document in order. Only blank lines and comments lie between them. */
export function scanStatements(text: string): TomlStatement[] {
  const statements: TomlStatement[] = []
  let offset = 0
  while (offset < text.length) {
    const contentStart = skipBlanks(text, offset)
    if (isLineEnd(text, contentStart) || text[contentStart] === '#') {
      offset = findNextLine(text, contentStart)
      continue
    }
    const isHeader = text[contentStart] === '['
    const equalsOffset = isHeader ? contentStart : skipUntil(text, contentStart, '=')
    const start = isHeader ? contentStart : skipBlanks(text, equalsOffset + 1)
    const end = skipValue(text, start)
    const path = parseKeyPath(isHeader ? text.slice(start, end) : `${text.slice(contentStart, equalsOffset)} = 0`)
    const nextOffset = findNextLine(text, end)
    statements.push({isHeader, path, start: offset, end: nextOffset, value: {start, end}})
    offset = nextOffset
  }
  return statements
}

/** @param statement valid TOML with a single key */
function parseKeyPath(statement: string): string[] {
  const path: string[] = []
  let node: unknown = parse(statement)
  while (typeof node === 'object' && node !== null) {
    if (Array.isArray(node)) node = node[0]
    const [entry] = Object.entries(node as object)
    if (!entry) break
    path.push(entry[0])
    node = entry[1]
  }
  return path
}

const isLineEnd = (text: string, offset: number) =>
  offset >= text.length || text[offset] === '\n' || text.startsWith('\r\n', offset)

function findNextLine(text: string, offset: number): number {
  const newline = text.indexOf('\n', offset)
  return newline === -1 ? text.length : newline + 1
}

function skipBlanks(text: string, offset: number): number {
  let cursor = offset
  while (text[cursor] === ' ' || text[cursor] === '\t') cursor++
  return cursor
}

function skipUntil(text: string, offset: number, terminator: string): number {
  let cursor = offset
  while (cursor < text.length && text[cursor] !== terminator)
    cursor = isQuote(text[cursor]) ? skipString(text, cursor) : cursor + 1
  return cursor
}

/** A value ends at the end of its line, unless a bracket or a string is still open. */
function skipValue(text: string, offset: number): number {
  let depth = 0
  let end = offset
  for (let cursor = offset; cursor < text.length; ) {
    const character = text[cursor] ?? ''
    if (depth === 0 && (character === '#' || isLineEnd(text, cursor))) break
    if (character === '#') {
      cursor = findNextLine(text, cursor)
      continue
    }
    if ('[{'.includes(character)) depth++
    if (']}'.includes(character)) depth--
    cursor = isQuote(character) ? skipString(text, cursor) : cursor + 1
    if (!/\s/.test(character)) end = cursor
  }
  return end
}

const isQuote = (character: string | undefined) => character === '"' || character === "'"

function skipString(text: string, offset: number): number {
  const quote = text[offset] ?? ''
  const delimiter = text.startsWith(quote.repeat(3), offset) ? quote.repeat(3) : quote
  let cursor = offset + delimiter.length
  while (cursor < text.length && !text.startsWith(delimiter, cursor))
    cursor += quote === '"' && text[cursor] === '\\' ? 2 : 1
  cursor += delimiter.length
  // A multi-line string may have up to two literal quotes before its closing delimiter.
  for (let extraQuotes = 0; delimiter.length === 3 && extraQuotes < 2 && text[cursor] === quote; extraQuotes++) cursor++
  return cursor
}
