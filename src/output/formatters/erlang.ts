import {prettyPrint} from '../../lib/erlang/print.ts'
import {type Row, rowToTerm, type Term} from '../../lib/erlang/term.ts'
import {escapeForTerminal} from '../terminal.ts'
import type {FormatOptions} from './formatter.ts'

export function formatValue(term: Term, {terminal}: FormatOptions): string {
  const text = `${prettyPrint(term)}\n`
  return terminal ? escapeForTerminal(text) : text
}

export const formatRows = (tableRows: Iterable<Row>, options: FormatOptions) =>
  formatValue(Array.from(tableRows, rowToTerm), options)
