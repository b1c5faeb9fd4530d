import type {Row, Term} from '../../lib/erlang/term.js'
import {formatJsonRow} from '../json_text.js'
import type {FormatOptions} from './formatter.js'
import {formatValue as formatJsonValue} from './json.js'

/** An empty string marks the end of a stream. rabbitmqctl fails for any other string; rmqctl prints it. */
export const formatValue = (term: Term, options: FormatOptions) => (term === '' ? '\n' : formatJsonValue(term, options))

/** Like rabbitmqctl, adds an empty line after each object. */
export const formatRows = (tableRows: Iterable<Row>, options: FormatOptions) =>
  Array.from(tableRows, (row) => `${formatJsonRow(row, options)}\n\n`).join('')
