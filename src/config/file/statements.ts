import {parse} from 'smol-toml'

/** A header or a pair in a TOML text, with its position. */
export interface Statement {
  isHeader: boolean
  /** The keys. Those of a pair do not include the header. */
  path: readonly string[]
  /** From the start of the first line to the end of the last one, with its line feed. */
  start: number
  end: number
  /** The value of a pair, without the comment after it. */
  value: {start: number; end: number}
}

/** Finds the statements of a valid TOML text, in order. Between them are only blank lines and comments. */
export function readStatements(text: string): Statement[] {
  const found: Statement[] = []
  let at = 0
  while (at < text.length) {
    const first = skipBlanks(text, at)
    if (isLineEnd(text, first) || text[first] === '#') {
      at = nextLine(text, first)
      continue
    }
    const isHeader = text[first] === '['
    const equals = isHeader ? first : skipUntil(text, first, '=')
    const start = isHeader ? first : skipBlanks(text, equals + 1)
    const end = skipValue(text, start)
    const path = readPath(isHeader ? text.slice(start, end) : `${text.slice(first, equals)} = 0`)
    const next = nextLine(text, end)
    found.push({isHeader, path, start: at, end: next, value: {start, end}})
    at = next
  }
  return found
}

/** @param statement valid TOML with a single key */
function readPath(statement: string): string[] {
  const path: string[] = []
  let inner: unknown = parse(statement)
  while (typeof inner === 'object' && inner !== null) {
    if (Array.isArray(inner)) inner = inner[0]
    const [entry] = Object.entries(inner as object)
    if (!entry) break
    path.push(entry[0])
    inner = entry[1]
  }
  return path
}

const isLineEnd = (text: string, at: number) => at >= text.length || text[at] === '\n' || text.startsWith('\r\n', at)

function nextLine(text: string, at: number): number {
  const feed = text.indexOf('\n', at)
  return feed === -1 ? text.length : feed + 1
}

function skipBlanks(text: string, at: number): number {
  let to = at
  while (text[to] === ' ' || text[to] === '\t') to++
  return to
}

function skipUntil(text: string, at: number, end: string): number {
  let to = at
  while (to < text.length && text[to] !== end) to = isQuote(text[to]) ? skipString(text, to) : to + 1
  return to
}

/** A value ends with its line, unless a bracket or a string is still open. */
function skipValue(text: string, at: number): number {
  let depth = 0
  let end = at
  for (let to = at; to < text.length; ) {
    const character = text[to] ?? ''
    if (depth === 0 && (character === '#' || isLineEnd(text, to))) break
    if (character === '#') {
      to = nextLine(text, to)
      continue
    }
    if ('[{'.includes(character)) depth++
    if (']}'.includes(character)) depth--
    to = isQuote(character) ? skipString(text, to) : to + 1
    if (!/\s/.test(character)) end = to
  }
  return end
}

const isQuote = (character: string | undefined) => character === '"' || character === "'"

function skipString(text: string, at: number): number {
  const quote = text[at] ?? ''
  const mark = text.startsWith(quote.repeat(3), at) ? quote.repeat(3) : quote
  let to = at + mark.length
  while (to < text.length && !text.startsWith(mark, to)) to += quote === '"' && text[to] === '\\' ? 2 : 1
  to += mark.length
  // A string in triple quotes may end in up to two quotes of its own.
  for (let more = 0; mark.length === 3 && more < 2 && text[to] === quote; more++) to++
  return to
}
