import {inspect} from '../../lib/erlang/inspect.ts'
import {getPairs, type Row, type Term} from '../../lib/erlang/term.ts'
import {formatCell} from '../cell.ts'
import {escapeForTerminal, escapeLineForTerminal} from '../terminal.ts'
import type {FormatOptions} from './formatter.ts'

/** Formats a map or a list of pairs as one row, a string unchanged, and other terms in Elixir syntax. */
export function formatValue(term: Term, options: FormatOptions): string {
  if (typeof term === 'string') return `${options.terminal ? escapeForTerminal(term) : term}\n`
  const pairs = getPairs(term)
  if (!pairs) return `${escapeCell(inspect(term), options)}\n`
  return pairs.length === 0 ? '\n' : formatRows([pairs.map(([key, item]) => [formatCell(key), item])], options)
}

/** Formats rows as lines of tab-separated cells. A tab within a cell is escaped only with `options.terminal`. */
export function formatRows(tableRows: Iterable<Row>, options: FormatOptions): string {
  const pad = options.padToHeader ? createPadder() : (text: string) => text
  const lines: string[] = []
  const text = ([column, term]: Row[number]) => pad(escapeCell(formatCell(term), options), column)
  for (const row of tableRows) {
    if (lines.length === 0 && options.headers && !options.isContinued)
      lines.push(formatLine(row.map(([column]) => escapeCell(column, options))))
    lines.push(formatLine(row.map(text)))
  }
  return lines.join('')
}

const formatLine = (cells: readonly string[]) => `${cells.join('\t')}\n`

const escapeCell = (text: string, {terminal}: FormatOptions) => (terminal ? escapeLineForTerminal(text) : text)

function createPadder(): (text: string, column: string) => string {
  const graphemes = new Intl.Segmenter('en', {granularity: 'grapheme'})
  const countGraphemes = (text: string, max = Number.POSITIVE_INFINITY) => {
    if (/^[ -~]*$/.test(text)) return text.length
    let count = 0
    for (const _ of graphemes.segment(text)) if (++count >= max) break
    return count
  }
  return (text, column) => {
    const headerLength = countGraphemes(column)
    return text + ' '.repeat(Math.max(0, headerLength - countGraphemes(text, headerLength)))
  }
}
