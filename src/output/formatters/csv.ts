import {getPairs, isList, isNumber, type Row, type Term} from '../../lib/erlang/term.ts'
import {formatCell} from '../cell.ts'
import {escapeLineForTerminal} from '../terminal.ts'
import type {FormatOptions} from './formatter.ts'

/**
 * Formats a single row. Like rabbitmqctl, it ends lines with CRLF, quotes only where necessary and appends a newline.
 * rabbitmqctl fails for a string or a number; rmqctl prints it on one line.
 */
export function formatValue(term: Term, options: FormatOptions): string {
  const pairs = getPairs(term)
  if (!pairs && !isList(term)) return `${formatField(term, options)}\n`
  const lines = pairs ? [pairs.map(([key]) => key), pairs.map(([, item]) => item)] : [term as readonly Term[]]
  return `${lines.map((line) => `${line.map((item) => formatField(item, options)).join()}\r\n`).join('')}\n`
}

/** Formats rows as CSV. Every field is quoted, and lines end with LF only. */
export function formatRows(tableRows: Iterable<Row>, options: FormatOptions): string {
  const formatLine = (terms: readonly Term[]) => `${terms.map((item) => quote(toText(item, options))).join()}\n`
  const lines: string[] = []
  for (const row of tableRows) {
    if (lines.length === 0 && !options.isContinued) lines.push(formatLine(row.map(([column]) => column)))
    lines.push(formatLine(row.map(([, item]) => item)))
  }
  return lines.join('')
}

function formatField(term: Term, options: FormatOptions): string {
  const content = toText(term, options)
  return /[,"\r\n]/.test(content) ? quote(content) : content
}

const quote = (content: string) => `"${content.replaceAll('"', '""')}"`

/** A spreadsheet runs such a cell as a formula even if it is quoted, and may skip white space before the sign. */
const formulaPattern = /^\s*[=+\-@]/

function toText(term: Term, {terminal, keepsFormulas}: FormatOptions): string {
  const text = terminal ? escapeLineForTerminal(formatCell(term)) : formatCell(term)
  return keepsFormulas || isNumber(term) || !formulaPattern.test(text) ? text : `'${text}`
}
