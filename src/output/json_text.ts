import {formatNumberTerm} from '../lib/erlang/print.js'
import {atomName, Bytes, getPairs, isList, isNumber, type Row, type Term, TermMap, Tuple} from '../lib/erlang/term.js'
import type {FormatOptions} from './formatters/formatter.js'
import {escapeInQuotes} from './terminal.js'

/** Prints a term on one line, as the original's JSON does. A list of pairs becomes an object. */
export function json(term: Term, options: FormatOptions): string {
  if (typeof term === 'string') return text(term, options)
  if (isNumber(term)) return formatNumberTerm(term)
  const object = properties(term)
  if (object) return entries(object, options)
  if (term instanceof Tuple) return array(term.elements, options)
  if (isList(term)) return array(term, options)
  if (term instanceof Bytes) return array([...term.bytes], options)
  const name = atomName(term) ?? ''
  if (name === 'true' || name === 'false') return name
  return name === 'nil' ? 'null' : text(name, options)
}

export const jsonRow = (row: Row, options: FormatOptions) => entries(row, options)

/** Returns the entries if the term becomes an object: a map, or a list of pairs whose keys are atoms or binaries. */
export function properties(term: Term): [string, Term][] | undefined {
  const pairs = getPairs(term)
  if (!pairs || (pairs.length === 0 && !(term instanceof TermMap))) return undefined
  const named = pairs.flatMap(([key, value]): [string, Term][] => {
    const name = typeof key === 'string' ? key : atomName(key)
    return name === undefined ? [] : [[name, value]]
  })
  return named.length === pairs.length ? named : undefined
}

const array = (terms: readonly Term[], options: FormatOptions) => `[${terms.map((item) => json(item, options)).join()}]`

const entries = (object: ReadonlyArray<readonly [string, Term]>, options: FormatOptions) =>
  `{${object.map(([key, value]) => `${text(key, options)}:${json(value, options)}`).join()}}`

/** 3.10.8 and 4.0.5 reverse the digits in the escape of a control character (`\u1000` for U+0001). We do not. */
function text(content: string, {terminal}: FormatOptions): string {
  const quoted = JSON.stringify(content)
  return terminal ? escapeInQuotes(quoted) : quoted
}
