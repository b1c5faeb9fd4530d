import {getPairs, isList, type Row, type Term} from '../../lib/erlang/term.js'
import {cell} from '../cell.js'
import {cellForTerminal} from '../terminal.js'
import type {FormatOptions} from './formatter.js'

/**
 * Prints a single row. Like the original, ends lines with CR LF, quotes only where necessary and adds a line feed. The
 * original fails for a text or a number; we print it on a line.
 */
export function value(term: Term, options: FormatOptions): string {
  const pairs = getPairs(term)
  if (!pairs && !isList(term)) return `${field(term, options)}\n`
  const lines = pairs ? [pairs.map(([key]) => key), pairs.map(([, item]) => item)] : [term as readonly Term[]]
  return `${lines.map((line) => `${line.map((item) => field(item, options)).join()}\r\n`).join('')}\n`
}

/** Quotes every field, and ends lines with a line feed only. */
export function rows(rows: Iterable<Row>, options: FormatOptions): string {
  const line = (terms: readonly Term[]) => `${terms.map((item) => quote(text(item, options))).join()}\n`
  const lines: string[] = []
  for (const row of rows) {
    if (lines.length === 0) lines.push(line(row.map(([column]) => column)))
    lines.push(line(row.map(([, item]) => item)))
  }
  return lines.join('')
}

function field(term: Term, options: FormatOptions): string {
  const content = text(term, options)
  return /[,"\r\n]/.test(content) ? quote(content) : content
}

const quote = (content: string) => `"${content.replaceAll('"', '""')}"`

const text = (term: Term, {terminal}: FormatOptions) => (terminal ? cellForTerminal(cell(term)) : cell(term))
