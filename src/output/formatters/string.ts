import {inspect} from '../../lib/erlang/inspect.js'
import {formatNumberTerm} from '../../lib/erlang/print.js'
import {atomName, isInteger, isList, isNumber, type Row, rowToTerm, type Term} from '../../lib/erlang/term.js'
import {cellForTerminal, forTerminal} from '../terminal.js'
import type {FormatOptions} from './formatter.js'

export function value(term: Term, {terminal}: FormatOptions): string {
  const text = toText(term)
  if (text === undefined) return line(inspect(term), terminal)
  return `${terminal ? forTerminal(text) : text}\n`
}

export const rows = (rows: Iterable<Row>, {terminal}: FormatOptions) =>
  Array.from(rows, (row) => line(row.length === 0 ? '' : inspect(rowToTerm(row)), terminal)).join('')

const line = (text: string, terminal: boolean) => `${terminal ? cellForTerminal(text) : text}\n`

/** Converts a term like Elixir's `to_string`, which accepts only lists of text and characters. */
function toText(term: Term): string | undefined {
  if (typeof term === 'string') return term
  if (isNumber(term)) return formatNumberTerm(term)
  return isList(term) ? joinCharacters(term) : atomName(term)?.replace(/^nil$/, '')
}

function joinCharacters(terms: readonly Term[]): string | undefined {
  const parts = terms.map((item) => {
    if (isInteger(item)) return toCharacter(Number(item))
    return typeof item === 'string' || isList(item) ? toText(item) : undefined
  })
  return parts.includes(undefined) ? undefined : parts.join('')
}

const toCharacter = (code: number) =>
  code >= 0 && code <= 0x10ffff && (code < 0xd800 || code > 0xdfff) ? String.fromCodePoint(code) : undefined
