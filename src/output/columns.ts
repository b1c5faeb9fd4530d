import {compareBytes} from '../lib/byte_order.ts'
import {amqpTable, atom, atoms, jsonToTerm, propertyList, type Row, type Term, TermMap} from '../lib/erlang/term.ts'
import {UnknownColumns} from '../lib/errors.ts'
import {isObject, type Json, type JsonObject} from '../lib/json.ts'
import {formatCell} from './cell.ts'

/** A column of a list: the response fields that it requires, and how to convert them to a term. */
export interface Column<R> {
  /** Field paths for the API's `columns` query parameter, such as `message_stats.publish`. */
  readonly requiredFields: readonly string[]
  readonly read: (item: R) => Term
  /** Replaces `read` in --json and YAML, if that gives an Erlang shape. Filters and --sort always use `read`. */
  readonly readPlain?: (item: R) => Term
  /** Returns the object whose keys are columns too, such as `arguments.x-max-length`. See `findColumn`. */
  readonly readTable?: (item: R) => unknown
  /** Set if a value can be unknown, as opposed to absent. Conditions and --sort then disregard what `read` returns. */
  readonly unknown?: UnknownValues<R> | undefined
  /** The name of the column to suggest instead. Set only if the API cannot provide this one. */
  readonly nearest?: string
  /** Whether rabbitmqctl prints Erlang process IDs here. The API lacks them, so rmqctl prints another value. */
  readonly isPidSubstitute?: true
  readonly isExtension?: true
  readonly displayFormat?: DisplayFormat
  /** The list of all names of an item, which --match tests in place of this column. */
  readonly allNames?: Column<R>
}

export interface UnknownValues<R> {
  /** The further fields that `explain` reads. They are requested only for a column that is tested or sorted by. */
  readonly requiredFields: readonly string[]
  /** Says why an item's value is unknown, in words that follow its name, such as `is down`; `undefined` if it is known. */
  readonly explain: (item: R) => string | undefined
}

/** The reason why the values of a new object are unknown. A busy broker always has such objects. */
export const noStatisticsYet = 'has no statistics yet'

/**
 * How a terminal displays a value: `size` (bytes) as `62 MB`, `rate` with one decimal, `time` (milliseconds) as a date,
 * `duration` (seconds) as `3 days`, and `exact` unchanged, as for a port or an error. By default, numbers have
 * thousands separators and long text is truncated.
 */
export type DisplayFormat = 'size' | 'rate' | 'time' | 'duration' | 'exact'

export type Columns<R> = Record<string, Column<R>>

export const column = <R>(requiredFields: readonly string[], read: (item: R) => Term): Column<R> => ({
  requiredFields,
  read,
})

/**
 * Defines columns that are named after fields of the API response.
 *
 * @param convert converts the field's value to a term, and also receives the whole item. The default is `fromJson`.
 * @param extraFields other fields that `convert` reads
 */
export const fields =
  <R>(convert: (value: unknown, item: R) => Term = fromJson, ...extraFields: string[]) =>
  <K extends keyof R & string>(...names: K[]): Record<K, Column<R>> =>
    buildRecord(names, (name) => column<R>([name, ...extraFields], (item) => convert(item[name], item)))

/** Defines columns like `fields`, for values that rabbitmqctl reshapes. --json and YAML print the value of the API. */
export const reshapedFields =
  <R>(convert: (value: unknown, item: R) => Term) =>
  <K extends keyof R & string>(...names: K[]): Record<K, Column<R>> =>
    buildRecord(names, (name) => ({
      ...fields(convert)(name)[name],
      readPlain: (item: R) => jsonToTerm((item[name] ?? null) as Json),
    }))

/** Offers the keys of each column's field as columns. The field must have the name of the column. */
export const withKeys = <K extends string, R>(columns: Record<K, Column<R>>): Record<K, Column<R>> =>
  buildRecord(Object.keys(columns) as K[], (name) => ({...columns[name], readTable: (item: R) => getField(item, name)}))

/** Finds a column by its name, or by that of a table column and a key, such as `client_properties.capabilities.basic.nack`. */
export function findColumn(columns: Columns<never>, name: string): Column<never> | undefined {
  if (Object.hasOwn(columns, name)) return columns[name]
  const [, tableName = '', key = ''] = /^([^.]+)\.(.+)$/s.exec(name) ?? []
  const table = columns[tableName]
  if (!table?.readTable) return undefined
  const read = (item: never) => fromJson(findKey(table.readTable?.(item), key))
  // The whole table is requested, because the API takes every dot for a level of nesting.
  return {requiredFields: table.requiredFields, read, unknown: table.unknown, isExtension: true}
}

/** A dot in `path` either belongs to a key or separates two. The whole path is tried as a key first. A list gives a list. */
export function findKey(table: unknown, path: string): Json | undefined {
  if (Array.isArray(table)) {
    const values = table.map((each) => findKey(each, path)).filter((value) => value !== undefined)
    return values.length > 0 ? values.flat() : undefined
  }
  if (!isObject(table)) return undefined
  if (Object.hasOwn(table, path)) return table[path]
  return Object.keys(table)
    .filter((key) => path.startsWith(`${key}.`))
    .map((key) => findKey(table[key], path.slice(key.length + 1)))
    .find((value) => value !== undefined)
}

/** Defines a column for an AMQP table, such as `arguments`. */
export const tableColumn = <K extends string>(name: K): Column<{[key in K]?: JsonObject | undefined}> => ({
  requiredFields: [name],
  read: ({[name]: table}) => (table ? amqpTable(table) : null),
  // Some versions report an empty table as `[]`.
  readPlain: ({[name]: table}) => (table ? propertyList(table) : null),
  readTable: (item) => item[name],
})

/** Marks columns for which the API reports a missing value as `undefined`, so that --json and YAML print `null`. */
export const mayBeUndefined = <K extends string, R>(columns: Record<K, Column<R>>): Record<K, Column<R>> =>
  buildRecord(Object.keys(columns) as K[], (name) => {
    const {read} = columns[name]
    return {...columns[name], readPlain: (item: R) => (formatCell(read(item)) === 'undefined' ? null : read(item))}
  })

/** Defines columns for nested fields, such as `connection_details.name`. */
export const paths = <K extends string>(...names: K[]): Record<K, Column<unknown>> =>
  buildRecord(names, (path) => column([path], (item) => fromJson(getNestedField(path, item))))

/** Reads a field by its dotted path, such as `message_stats.publish`. */
export const getNestedField = (path: string, item: unknown): unknown =>
  path.includes('.') ? path.split('.').reduce(getField, item) : getField(item, path)

const getField = (value: unknown, name: string): unknown =>
  (value as Record<string, unknown> | null | undefined)?.[name]

/** Defines columns that the API lacks, each with one to suggest instead. They are printed empty, with a warning. */
export const unavailable = <K extends string>(nearest: Record<K, string>): Record<K, Column<unknown>> =>
  buildRecord(Object.keys(nearest) as K[], (name) => ({requiredFields: [], read: () => null, nearest: nearest[name]}))

/** Defines a column in which `read` supplies a substitute for process IDs, such as the name of the connection. */
export const pidSubstitute: typeof column = (requiredFields, read) => ({requiredFields, read, isPidSubstitute: true})

export const extension = <K extends string, R>(columns: Record<K, Column<R>>): Record<K, Column<R>> =>
  buildRecord(Object.keys(columns) as K[], (name) => ({...columns[name], isExtension: true as const}))

export const displayAs = <K extends string, R>(
  displayFormat: DisplayFormat,
  columns: Record<K, Column<R>>,
): Record<K, Column<R>> => buildRecord(Object.keys(columns) as K[], (name) => ({...columns[name], displayFormat}))

/** Declares for each column when its value is unknown. */
export const mayBeUnknown = <K extends string, R>(
  columns: Record<K, Column<R>>,
  define: (column: Column<R>) => UnknownValues<R> | undefined,
): Record<K, Column<R>> =>
  buildRecord(Object.keys(columns) as K[], (name) => ({...columns[name], unknown: define(columns[name])}))

/** Returns the fields that a condition on a column, or sorting by it, needs. */
export const listTestedFields = (column: Column<never> | undefined): string[] =>
  [column?.requiredFields ?? [], column?.unknown?.requiredFields ?? []].flat()

/** See `UnknownValues.explain`. */
export const explainUnknown = (column: Column<never> | undefined, item: unknown): string | undefined =>
  column?.unknown?.explain(item as never)

/** Like `readCell`, but returns `null` for an unknown value, even if the API still has the last one. */
export const readKnownCell = (column: Column<never> | undefined, item: unknown): Term =>
  explainUnknown(column, item) === undefined ? readCell(column, item) : null

/**
 * Parses column names from the command line, separated by spaces or commas, and removes duplicates.
 *
 * @throws UsageError for unknown columns
 */
export function parseColumnNames(columns: Columns<never> | Record<string, true>, args: readonly string[]): string[] {
  const names = [...new Set(args.flatMap((word) => word.split(',')).map((name) => name.trim()))].filter(Boolean)
  const unknownNames = names.filter((name) => !findColumn(columns as Columns<never>, name)).sort(compareBytes)
  if (unknownNames.length > 0) throw new UnknownColumns(unknownNames)
  return names
}

/** Converts strings of space-separated column names to one array: `('a b', 'c')` gives `['a', 'b', 'c']`. */
export const splitNames = (...lines: string[]): string[] => lines.flatMap((line) => line.split(' ').filter(Boolean))

/** The item is untyped, because columns are declared in a static field, which cannot refer to the type of items. */
export const readCell = (column: Column<never> | undefined, item: unknown): Term => column?.read(item as never) ?? null

/** @param isPlain see `Printer.isPlain` */
export const toRow = (columns: Columns<never>, names: readonly string[], item: unknown, isPlain = false): Row =>
  names.map((name) => {
    const column = findColumn(columns, name)
    return [name, isPlain && column?.readPlain ? column.readPlain(item as never) : readCell(column, item)]
  })

/** Converts a string or a list of strings to Erlang atoms, for values such as a node name, a type or a state. */
export const fromAtoms = (value: unknown): Term =>
  typeof value === 'string' ? atom(value) : Array.isArray(value) ? atoms(value) : null

/** Converts JSON to a term: objects become maps, and missing values become `null`. */
export function fromJson(value: unknown): Term {
  if (value === undefined || value === null) return null
  if (typeof value !== 'object') return value as Term
  if (Array.isArray(value)) return value.map(fromJson)
  const isPlainObject = Object.getPrototypeOf(value) === Object.prototype
  return isPlainObject
    ? new TermMap(Object.entries(value).map(([key, field]) => [key, fromJson(field)]))
    : (value as Term)
}

const buildRecord = <K extends string, V>(names: readonly K[], createValue: (name: K) => V) =>
  Object.fromEntries(names.map((name) => [name, createValue(name)])) as Record<K, V>

/**
 * Defines a column that prints each process ID as its node, such as `<rabbit@mq1>`. An empty value would shift the
 * columns for awk and `read`.
 */
export const pidColumn = <R>(
  requiredFields: string[],
  findNodes: (item: R) => string | string[] | undefined,
): Column<R> =>
  pidSubstitute(requiredFields, (item) => {
    const nodes = findNodes(item)
    if (nodes === undefined) return null
    return Array.isArray(nodes) ? nodes.map((node) => `<${node}>`) : `<${nodes}>`
  })

/** The column that --all-vhosts adds. Each item must have the field, so it is not requested. */
export const vhostColumn = column([], ({vhost}: {vhost: string}) => vhost)
