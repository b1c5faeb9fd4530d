import {prettyPrint} from '../../lib/erlang/print.ts'
import {atomName, Float, isFloat, isList, type Row, type Term} from '../../lib/erlang/term.ts'
import {drawBoxTable} from '../box.ts'
import {applyStyle} from '../colors.ts'
import {escapeForTerminal, escapeLineForTerminal} from '../terminal.ts'
import type {FormatOptions} from './formatter.ts'

/** Draws a box titled `Output` around a string, or around a term in Erlang syntax. */
export function formatValue(term: Term, options: FormatOptions): string {
  const text = typeof term === 'string' ? term : prettyPrint(term)
  const content = options.terminal ? escapeForTerminal(text) : text
  return drawBoxTable([[formatHeading('Output', options)], [expandTabs(content)]])
}

export function formatRows(source: Iterable<Row>, options: FormatOptions): string {
  const tableRows = [...source]
  const [firstRow] = tableRows
  if (!firstRow) return ''
  const escapeCell = (text: string) => (options.terminal ? escapeLineForTerminal(text) : expandTabs(text))
  const headings = firstRow.map(([column]) => formatHeading(escapeCell(column), options))
  return drawBoxTable([headings, ...tableRows.map((row) => row.map(([, term]) => escapeCell(formatBoxCell(term))))])
}

const formatHeading = (text: string, {color}: FormatOptions) => (color ? applyStyle('bold', text) : text)

/** rabbitmqctl prints the elements of a list without separators; rmqctl adds commas. */
function formatBoxCell(term: Term): string {
  if (typeof term === 'string') return term
  if (isFloat(term)) return (term instanceof Float ? term.value : term).toFixed(6)
  return isList(term) ? term.map(formatBoxCell).join(', ') : (atomName(term) ?? prettyPrint(term))
}

/** Replaces each tab, which would break the box, with spaces up to the next multiple of eight columns. */
const expandTabs = (text: string) =>
  text.replace(/^.*\t.*$/gm, (line) =>
    line.split('\t').reduce((left, right) => left.padEnd(8 * Math.floor(left.length / 8 + 1)) + right),
  )
