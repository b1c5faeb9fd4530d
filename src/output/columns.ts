import {compareBytes} from '../lib/byte_order.js'
import {atom, atoms, type Row, type Term, TermMap} from '../lib/erlang/term.js'
import {UnknownColumns} from '../lib/errors.js'

/** A column of a list: the members of the API's answer that it needs, and how to turn them into a term. */
export interface Column<R> {
  /** Paths for the API's `columns=`, such as `message_stats.publish`. */
  readonly needs: readonly string[]
  readonly read: (item: R) => Term
  /** The most similar column, if the API cannot fill this one. */
  readonly nearest?: string
  /** What rabbitmqctl prints in this column, if the API lacks it and we print something else that is just as useful. */
  readonly inPlaceOf?: string
  /** Whether only rmqctl has this column. */
  readonly isOwn?: true
  readonly look?: Look
}

/**
 * What a terminal shows: a `size` in bytes as `62 MB`, a `rate` with one decimal, a `time` in milliseconds as a date, and
 * what is `exact` as it is, such as a port or an error. Without a look, numbers have thousands separators, and long text
 * is shortened.
 */
export type Look = 'size' | 'rate' | 'time' | 'exact'

export type Columns<R> = Record<string, Column<R>>

export const column = <R>(needs: readonly string[], read: (item: R) => Term): Column<R> => ({needs, read})

/**
 * Defines columns that have the same name in the API's answer.
 *
 * @param convert turns the value into a term, by default text into binaries; it also receives the whole item
 * @param needs other members that `convert` reads
 */
export const fields =
  <R>(convert: (value: unknown, item: R) => Term = fromJson, ...needs: string[]) =>
  <K extends keyof R & string>(...names: K[]): Record<K, Column<R>> =>
    record(names, (name) => column<R>([name, ...needs], (item) => convert(item[name], item)))

/** Defines columns for nested members, such as `connection_details.name`. */
export const paths = <K extends string>(...names: K[]): Record<K, Column<unknown>> =>
  record(names, (path) => column([path], (item) => fromJson(at(path, item))))

/** Reads a nested member, such as `message_stats.publish`. */
export const at = (path: string, item: unknown): unknown =>
  path.includes('.') ? path.split('.').reduce(member, item) : member(item, path)

const member = (value: unknown, name: string): unknown => (value as Record<string, unknown> | null | undefined)?.[name]

/**
 * Defines columns that the API cannot fill, each with the most similar column. They are empty, and a warning is
 * printed.
 */
export const unavailable = <K extends string>(nearest: Record<K, string>): Record<K, Column<unknown>> =>
  record(Object.keys(nearest) as K[], (name) => ({needs: [], read: () => null, nearest: nearest[name]}))

/** Marks a column that prints something other than rabbitmqctl does; `what` is what rabbitmqctl prints. */
export const inPlaceOf = <R>(what: string, column: Column<R>): Column<R> => ({...column, inPlaceOf: what})

/** Marks columns that only rmqctl has. */
export const own = <K extends string, R>(columns: Record<K, Column<R>>): Record<K, Column<R>> =>
  record(Object.keys(columns) as K[], (name) => ({...columns[name], isOwn: true as const}))

/** Says how a terminal shows columns. */
export const shownAs = <K extends string, R>(look: Look, columns: Record<K, Column<R>>): Record<K, Column<R>> =>
  record(Object.keys(columns) as K[], (name) => ({...columns[name], look}))

/**
 * Reads the column names on the command line, which are separated by spaces or commas.
 * @throws UsageError for unknown columns
 */
export function chosenColumns(columns: Readonly<Record<string, unknown>>, words: readonly string[]): string[] {
  const names = [...new Set(words.flatMap((word) => word.split(',')).map((name) => name.trim()))].filter(Boolean)
  const unknown = names.filter((name) => !Object.hasOwn(columns, name)).sort(compareBytes)
  if (unknown.length > 0) throw new UnknownColumns(unknown)
  return names
}

export const toRow = <R>(columns: Columns<R>, names: readonly string[], item: R): Row =>
  names.map((name) => [name, columns[name]?.read(item) ?? null])

/** For text that is an atom in Erlang, such as a node, a type or a state. */
export const fromAtoms = (value: unknown): Term =>
  typeof value === 'string' ? atom(value) : Array.isArray(value) ? atoms(value) : null

/** Converts JSON to a term: objects become maps, and missing values are empty. */
export function fromJson(value: unknown): Term {
  if (value === undefined || value === null) return null
  if (typeof value !== 'object') return value as Term
  if (Array.isArray(value)) return value.map(fromJson)
  const isPlain = Object.getPrototypeOf(value) === Object.prototype
  return isPlain ? new TermMap(Object.entries(value).map(([key, member]) => [key, fromJson(member)])) : (value as Term)
}

const record = <K extends string, V>(names: readonly K[], make: (name: K) => V) =>
  Object.fromEntries(names.map((name) => [name, make(name)])) as Record<K, V>
