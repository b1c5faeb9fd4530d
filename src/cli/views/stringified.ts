import {jsonToTerm} from '../../lib/erlang/term.ts'
import {type Json, stringify} from '../../lib/json.ts'
import type {Column} from '../../output/columns.ts'

/** Defines a column with the JSON text of a field. rabbitmqctl prints that text, even inside a JSON document. */
export const stringifiedColumn = <K extends string>(field: K): Column<Record<K, unknown>> => ({
  requiredFields: [field],
  read: (item) => stringify(item[field]),
  readPlain: (item) => jsonToTerm(item[field] as Json),
  readTable: (item) => item[field],
})
