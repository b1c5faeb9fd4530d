import {inspect} from '../../lib/erlang/inspect.js'
import {getPairs, type Row, type Term} from '../../lib/erlang/term.js'
import {cell} from '../cell.js'
import {cellForTerminal, forTerminal} from '../terminal.js'
import type {FormatOptions} from './formatter.js'

/** Prints a map or a list of pairs as a row, text as it is, and other terms like Elixir. */
export function value(term: Term, options: FormatOptions): string {
  if (typeof term === 'string') return `${options.terminal ? forTerminal(term) : term}\n`
  const pairs = getPairs(term)
  if (!pairs) return `${safe(inspect(term), options)}\n`
  return pairs.length === 0 ? '\n' : rows([pairs.map(([key, item]) => [cell(key), item])], options)
}

/** Puts a tab between cells, even if they contain tabs. */
export function rows(rows: Iterable<Row>, options: FormatOptions): string {
  const pad = options.padToHeader ? padding() : (text: string) => text
  const lines: string[] = []
  const text = ([column, term]: Row[number]) => pad(safe(cell(term), options), column)
  for (const row of rows) {
    if (lines.length === 0 && options.headers) lines.push(line(row.map(([column]) => safe(column, options))))
    lines.push(line(row.map(text)))
  }
  return lines.join('')
}

const line = (cells: readonly string[]) => `${cells.join('\t')}\n`

const safe = (text: string, {terminal}: FormatOptions) => (terminal ? cellForTerminal(text) : text)

/** Pads a cell to the length of its column name. Counts characters as people see them. */
function padding(): (text: string, column: string) => string {
  const graphemes = new Intl.Segmenter('en', {granularity: 'grapheme'})
  const length = (text: string, most = Number.POSITIVE_INFINITY) => {
    if (/^[ -~]*$/.test(text)) return text.length
    let count = 0
    for (const _ of graphemes.segment(text)) if (++count >= most) break
    return count
  }
  return (text, column) => {
    const full = length(column)
    return text + ' '.repeat(Math.max(0, full - length(text, full)))
  }
}
