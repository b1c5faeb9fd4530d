import {type Row, type Term, TermMap} from '../../lib/erlang/term.js'
import {json, jsonRow} from '../json_text.js'
import type {FormatOptions} from './formatter.js'

/**
 * A text becomes an object with `message`. An empty map at the top level is printed as an empty list, like the
 * original.
 */
export function value(term: Term, options: FormatOptions): string {
  if (typeof term === 'string') return `${jsonRow([['message', term]], options)}\n`
  return term instanceof TermMap && term.entries.length === 0 ? '[]\n' : `${json(term, options)}\n`
}

export function rows(rows: Iterable<Row>, options: FormatOptions): string {
  const lines = Array.from(rows, (row, index) => `${index === 0 ? '' : ','}${jsonRow(row, options)}\n`)
  return `[\n${lines.join('')}]\n`
}
