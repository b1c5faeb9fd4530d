import {type Row, type Term, TermMap} from '../../lib/erlang/term.ts'
import {formatJson, formatJsonRow} from '../json_text.ts'
import type {FormatOptions} from './formatter.ts'

/** Formats one result as JSON. As in rabbitmqctl, an empty top-level map becomes an empty array. */
export function formatValue(term: Term, options: FormatOptions): string {
  if (typeof term === 'string') return `${formatJsonRow([['message', term]], options)}\n`
  return term instanceof TermMap && term.entries.length === 0 ? '[]\n' : `${formatJson(term, options)}\n`
}

export function formatRows(tableRows: Iterable<Row>, options: FormatOptions): string {
  const {isContinued, isUnfinished} = options
  const formatLine = (row: Row, index: number) =>
    `${index > 0 || isContinued ? ',' : ''}${formatJsonRow(row, options)}\n`
  return `${isContinued ? '' : '[\n'}${Array.from(tableRows, formatLine).join('')}${isUnfinished ? '' : ']\n'}`
}
