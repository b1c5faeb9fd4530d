import {prettyPrint} from '../../lib/erlang/print.js'
import {atomName, Float, isFloat, isList, type Row, type Term} from '../../lib/erlang/term.js'
import {boxed} from '../box.js'
import {bold} from '../colors.js'
import {cellForTerminal, forTerminal} from '../terminal.js'
import type {FormatOptions} from './formatter.js'

/** Draws a box with the title `Output` around a text, or around a term as Erlang prints it. */
export function value(term: Term, options: FormatOptions): string {
  const text = typeof term === 'string' ? term : prettyPrint(term)
  const content = options.terminal ? forTerminal(text) : text
  return boxed([[head('Output', options)], [expandTabs(content)]])
}

export function rows(some: Iterable<Row>, options: FormatOptions): string {
  const rows = [...some]
  const [first] = rows
  if (!first) return ''
  const safe = (text: string) => (options.terminal ? cellForTerminal(text) : expandTabs(text))
  const heads = first.map(([column]) => head(safe(column), options))
  return boxed([heads, ...rows.map((row) => row.map(([, term]) => safe(formatCell(term))))])
}

const head = (text: string, {color}: FormatOptions) => (color ? bold(text) : text)

/** The original prints the elements of a list without separators; we add commas. */
function formatCell(term: Term): string {
  if (typeof term === 'string') return term
  if (isFloat(term)) return (term instanceof Float ? term.value : term).toFixed(6)
  return isList(term) ? term.map(formatCell).join(', ') : (atomName(term) ?? prettyPrint(term))
}

/** Tabs would break the box, so they are replaced by spaces up to the next multiple of eight. */
const expandTabs = (text: string) =>
  text.replace(/^.*\t.*$/gm, (line) =>
    line.split('\t').reduce((left, right) => left.padEnd(8 * Math.floor(left.length / 8 + 1)) + right),
  )
