import {type Row, type Term, TermMap} from '../../lib/erlang/term.js'
import {formatJson, formatJsonRow} from '../json_text.js'
import type {FormatOptions} from './formatter.js'

/**
 * A string becomes an object with a `message` field. As in rabbitmqctl, an empty top-level map becomes an empty array.
 */
export function formatValue(term: Term, options: FormatOptions): string {
  if (typeof term === 'string') return `${formatJsonRow([['message', term]], options)}\n`
  return term instanceof TermMap && term.entries.length === 0 ? '[]\n' : `${formatJson(term, options)}\n`
}

export function formatRows(tableRows: Iterable<Row>, options: FormatOptions): string {
  const lines = Array.from(tableRows, (row, index) => `${index === 0 ? '' : ','}${formatJsonRow(row, options)}\n`)
  return `[\n${lines.join('')}]\n`
}
