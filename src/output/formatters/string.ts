import {inspect} from '../../lib/erlang/inspect.ts'
import {formatNumberTerm} from '../../lib/erlang/print.ts'
import {atomName, isInteger, isList, isNumber, type Row, rowToTerm, type Term} from '../../lib/erlang/term.ts'
import {escapeForTerminal, escapeLineForTerminal} from '../terminal.ts'
import type {FormatOptions} from './formatter.ts'

export function formatValue(term: Term, {terminal}: FormatOptions): string {
  const text = toText(term)
  if (text === undefined) return formatLine(inspect(term), terminal)
  return `${terminal ? escapeForTerminal(text) : text}\n`
}

export const formatRows = (tableRows: Iterable<Row>, {terminal}: FormatOptions) =>
  Array.from(tableRows, (row) => formatLine(row.length === 0 ? '' : inspect(rowToTerm(row)), terminal)).join('')

const formatLine = (text: string, terminal: boolean) => `${terminal ? escapeLineForTerminal(text) : text}\n`

/** Converts a term like Elixir's `to_string`, which accepts a list only if it consists of strings and code points. */
function toText(term: Term): string | undefined {
  if (typeof term === 'string') return term
  if (isNumber(term)) return formatNumberTerm(term)
  return isList(term) ? joinChardata(term) : atomName(term)?.replace(/^nil$/, '')
}

function joinChardata(terms: readonly Term[]): string | undefined {
  const parts = terms.map((item) => {
    if (isInteger(item)) return toCharacter(Number(item))
    return typeof item === 'string' || isList(item) ? toText(item) : undefined
  })
  return parts.includes(undefined) ? undefined : parts.join('')
}

const toCharacter = (code: number) =>
  code >= 0 && code <= 0x10ffff && (code < 0xd800 || code > 0xdfff) ? String.fromCodePoint(code) : undefined
