import {jsonToTerm} from '../../lib/erlang/term.ts'
import {type Json, stringify} from '../../lib/json.ts'
import type {Column} from '../../output/columns.ts'

/** An item with the JSON text of one of its fields. rabbitmqctl prints that text, even inside a JSON document. */
export type Stringified<T> = T & {json: string}

export const stringifyField = <T>(items: T[], field: keyof T): Promise<Stringified<T>[]> =>
  Promise.all(items.map(async (item) => ({...item, json: await stringify(item[field])})))

/** Defines the column for the field that was passed to `stringifyField`. */
export const stringifiedColumn = <K extends string>(field: K): Column<Stringified<Record<K, unknown>>> => ({
  requiredFields: [field],
  read: ({json}) => json,
  readPlain: (item) => jsonToTerm(item[field] as Json),
  readTable: (item) => item[field],
})
