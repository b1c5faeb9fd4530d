import {prettyPrint} from '../../lib/erlang/print.js'
import {type Row, rowToTerm, type Term} from '../../lib/erlang/term.js'
import {forTerminal} from '../terminal.js'
import type {FormatOptions} from './formatter.js'

export function value(term: Term, {terminal}: FormatOptions): string {
  const text = `${prettyPrint(term)}\n`
  return terminal ? forTerminal(text) : text
}

export const rows = (rows: Iterable<Row>, options: FormatOptions) => value(Array.from(rows, rowToTerm), options)
