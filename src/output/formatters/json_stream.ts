import type {Row, Term} from '../../lib/erlang/term.ts'
import {formatJsonRow} from '../json_text.ts'
import type {FormatOptions} from './formatter.ts'
import {formatValue as formatJsonValue} from './json.ts'

/** Formats one result as a line of JSON. Unlike rmqctl, rabbitmqctl fails for a string that is not empty. */
export const formatValue = (term: Term, options: FormatOptions) => (term === '' ? '\n' : formatJsonValue(term, options))

/** Formats each row as a JSON object, followed by an empty line as in rabbitmqctl. */
export const formatRows = (tableRows: Iterable<Row>, options: FormatOptions) =>
  Array.from(tableRows, (row) => `${formatJsonRow(row, options)}\n\n`).join('')
