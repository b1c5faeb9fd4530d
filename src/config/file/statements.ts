import {parse} from 'smol-toml'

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

/** Matches a string, a comment, a newline, or any other character except whitespace. */
const tokenPattern = new RegExp(
  [
    // A multi-line string may have up to two literal quotes before its closing delimiter.
    String.raw`"{3}(?:[^\\]|\\.)*?"{3,5}|'{3}.*?'{3,5}`,
    String.raw`"(?:[^"\\]|\\.)*"|'[^']*'`,
    String.raw`#[^\n]*|\n|\S`,
  ].join('|'),
  'gs',
)

/** Lists the statements of a valid TOML document in order. Only blank lines and comments lie between them. */
export function scanStatements(text: string): TomlStatement[] {
  const statements: TomlStatement[] = []
  const tokens: Span[] = []
  let start = 0
  let depth = 0
  for (const {0: token, index} of `${text}\n`.matchAll(tokenPattern)) {
    const end = Math.min(index + token.length, text.length)
    if (token === '[' || token === '{') depth++
    if (token === ']' || token === '}') depth--
    if (token !== '\n' && !token.startsWith('#')) tokens.push({start: index, end})
    // A statement ends with its line, unless a bracket is still open.
    if (token !== '\n' || depth > 0) continue
    if (tokens.length > 0) statements.push(toStatement(text, {start, end}, tokens.splice(0)))
    start = end
  }
  return statements
}

function toStatement(text: string, lines: Span, tokens: readonly Span[]): TomlStatement {
  const equalsIndex = tokens.findIndex(({start}) => text[start] === '=')
  const isHeader = equalsIndex === -1
  const value = {start: (tokens[equalsIndex + 1] as Span).start, end: (tokens.at(-1) as Span).end}
  const path = parseKeyPath(isHeader ? text.slice(value.start, value.end) : `${text.slice(lines.start, value.start)}0`)
  return {...lines, isHeader, path, value}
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
