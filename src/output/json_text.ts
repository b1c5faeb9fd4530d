import {formatNumberTerm} from '../lib/erlang/print.ts'
import {atomName, Bytes, getPairs, isList, isNumber, type Row, type Term, TermMap, Tuple} from '../lib/erlang/term.ts'
import type {FormatOptions} from './formatters/formatter.ts'
import {escapeControlCharacters} from './terminal.ts'

/** Formats a term as JSON on one line, as rabbitmqctl does. A list of pairs becomes an object. */
export function formatJson(term: Term, options: FormatOptions): string {
  if (typeof term === 'string') return formatString(term, options)
  if (term === null && options.isPlain) return 'null'
  if (isNumber(term)) return formatNumberTerm(term)
  const entries = toObjectEntries(term)
  if (entries) return formatJsonRow(entries, options)
  if (term instanceof Tuple) return formatArray(term.elements, options)
  if (isList(term)) return formatArray(term, options)
  if (term instanceof Bytes) return formatArray([...term.bytes], options)
  const name = atomName(term) ?? ''
  if (name === 'true' || name === 'false') return name
  return name === 'nil' ? 'null' : formatString(name, options)
}

/** Returns the entries of a term that becomes a JSON object, or `undefined` for other terms. */
export function toObjectEntries(term: Term): [string, Term][] | undefined {
  const pairs = getPairs(term)
  if (!pairs || (pairs.length === 0 && !(term instanceof TermMap))) return undefined
  const entries = pairs.map(([key, value]) => [typeof key === 'string' ? key : atomName(key), value])
  return entries.every((entry): entry is [string, Term] => entry[0] !== undefined) ? entries : undefined
}

const formatArray = (terms: readonly Term[], options: FormatOptions) =>
  `[${terms.map((item) => formatJson(item, options)).join()}]`

export const formatJsonRow = (entries: Row, options: FormatOptions) =>
  `{${entries.map(([key, value]) => `${formatString(key, options)}:${formatJson(value, options)}`).join()}}`

/** Unlike rmqctl, rabbitmqctl 3.10.8 and 4.0.5 reverse the digits of a control character (`\u1000` for U+0001). */
function formatString(content: string, {terminal}: FormatOptions): string {
  const quoted = JSON.stringify(content)
  return terminal ? escapeControlCharacters(quoted) : quoted
}
