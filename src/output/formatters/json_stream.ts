import type {Row, Term} from '../../lib/erlang/term.js'
import {jsonRow} from '../json_text.js'
import type {FormatOptions} from './formatter.js'
import {value as jsonValue} from './json.js'

/** An empty text marks the end of a stream. The original fails for any other text; we print it. */
export const value = (term: Term, options: FormatOptions) => (term === '' ? '\n' : jsonValue(term, options))

/** Like the original, prints an empty line after each object. */
export const rows = (rows: Iterable<Row>, options: FormatOptions) =>
  Array.from(rows, (row) => `${jsonRow(row, options)}\n\n`).join('')
