import {prettyPrint} from '../../lib/erlang/print.js'
import {type Row, rowToTerm, type Term} from '../../lib/erlang/term.js'
import {escapeForTerminal} from '../terminal.js'
import type {FormatOptions} from './formatter.js'

export function formatValue(term: Term, {terminal}: FormatOptions): string {
  const text = `${prettyPrint(term)}\n`
  return terminal ? escapeForTerminal(text) : text
}

export const formatRows = (tableRows: Iterable<Row>, options: FormatOptions) =>
  formatValue(Array.from(tableRows, rowToTerm), options)
