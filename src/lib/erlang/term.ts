import {isUtf8} from 'node:buffer'
import {sortEntries} from '../byte_order.ts'
import {Float} from '../float.ts'
import type {Json, JsonObject} from '../json.ts'

/**
 * An Erlang term. Columns convert the API's JSON to terms, and every formatter prints a term as rabbitmqctl does.
 *
 * Strings are binaries, whole numbers and bigints are integers, other numbers are floats, booleans are atoms and arrays
 * are lists. `null` is the empty atom `''`, which rabbitmqctl prints for a missing value, and --json as `null`.
 */
export type Term = string | number | bigint | boolean | null | Float | Bytes | Atom | Tuple | TermMap | readonly Term[]

export {Float}

/** A binary that is not valid UTF-8. */
export class Bytes {
  readonly bytes: Buffer

  constructor(bytes: Buffer) {
    this.bytes = bytes
  }
}

/** Creates a binary: a string if the bytes are valid UTF-8, otherwise Bytes. */
export const binaryTerm = (bytes: Buffer): string | Bytes => (isUtf8(bytes) ? bytes.toString() : new Bytes(bytes))

export class Atom {
  readonly name: string

  constructor(name: string) {
    this.name = name
  }
}

export class Tuple {
  readonly elements: readonly Term[]

  constructor(elements: readonly Term[]) {
    this.elements = elements
  }
}

/** An Erlang map that preserves the order of its entries. String keys are binaries. */
export class TermMap {
  readonly entries: ReadonlyArray<readonly [Term, Term]>

  constructor(entries: ReadonlyArray<readonly [Term, Term]>) {
    this.entries = entries
  }
}

export const atomMap = (entries: ReadonlyArray<readonly [string, Term]>) =>
  new TermMap(entries.map(([key, value]) => [new Atom(key), value]))

/** Creates a property list, such as `[{name,<<"orders">>}]`. */
export const atomPairs = (entries: ReadonlyArray<readonly [string, Term]>): Term =>
  entries.map(([key, value]) => new Tuple([new Atom(key), value]))

/** Creates a map with sorted keys, like an Erlang map of up to 32 keys. */
export const termMap = (object: Readonly<Record<string, Term>>) => new TermMap(sortEntries(object))

/** One row of a listing: column names and values in output order. In Erlang it is a property list. */
export type Row = ReadonlyArray<readonly [column: string, value: Term]>

export const atom = (name: string) => new Atom(name)

export const atoms = (names: readonly string[]): Term => names.map(atom)

/** Converts arguments, such as those of a queue, to a list of `{Name, Type, Value}`, sorted by name. */
export const amqpTable = (table: JsonObject): Term =>
  sortEntries(table).map(([name, value]) => new Tuple([name, ...toAmqpValue(value)]))

/** Converts an object to `[{<<"key">>, value}]`. An empty object becomes a map, which is printed as `#{}`. */
export const propertyList = (object: JsonObject): Term => {
  const entries = sortEntries(object)
  return entries.length === 0 ? new TermMap([]) : entries.map(([key, value]) => new Tuple([key, jsonToTerm(value)]))
}

/** Converts an object to a list of `{Key, Value}` tuples in which both elements are atoms. */
export const toAtomTuples = (object: Readonly<Record<string, string>>): Term =>
  Object.entries(object).map((pair) => new Tuple(pair.map(atom)))

/** The API does not report the size of an integer, so every integer is a `long`. */
function toAmqpValue(value: Json): [type: Atom, value: Term] {
  if (typeof value === 'string') return [atom('longstr'), value]
  if (typeof value === 'boolean') return [atom('bool'), value]
  if (value === null) return [atom('void'), atom('undefined')]
  if (typeof value === 'bigint') return [atom('long'), value]
  if (typeof value === 'number') return [atom(Number.isInteger(value) ? 'long' : 'double'), value]
  if (value instanceof Float) return [atom('double'), value]
  if (isArray(value)) return [atom('array'), value.map((item) => new Tuple(toAmqpValue(item)))]
  return [atom('table'), amqpTable(value)]
}

/** Converts JSON to a term that the JSON formatter prints as the same value, with sorted keys. */
export function jsonToTerm(value: Json): Term {
  if (value === null || typeof value !== 'object' || value instanceof Float) return value
  return isArray(value) ? value.map(jsonToTerm) : propertyList(value)
}

const isArray = (value: Json): value is readonly Json[] => Array.isArray(value)

export const isList = (term: Term): term is readonly Term[] => Array.isArray(term)

export const isInteger = (term: Term): term is number | bigint =>
  typeof term === 'bigint' || (typeof term === 'number' && Number.isInteger(term))

export const isFloat = (term: Term): term is number | Float =>
  term instanceof Float || (typeof term === 'number' && !Number.isInteger(term))

export const isNumber = (term: Term): term is number | bigint | Float => isInteger(term) || isFloat(term)

/** Returns the name of an atom, including booleans and `null`, or `undefined` for any other term. */
export function atomName(term: Term): string | undefined {
  if (term instanceof Atom) return term.name
  if (term === null) return ''
  return typeof term === 'boolean' ? String(term) : undefined
}

/** Returns the entries of a map or of a possibly empty list of pairs, or `undefined` for any other term. */
export function getPairs(term: Term): ReadonlyArray<readonly [key: Term, value: Term]> | undefined {
  if (term instanceof TermMap) return term.entries
  if (!isList(term)) return undefined
  const isPair = (item: Term): item is Tuple => item instanceof Tuple && item.elements.length === 2
  return term.every(isPair) ? term.map(({elements}) => elements as [Term, Term]) : undefined
}

/** A row that rabbitmqctl represents as a map. The map rows of one listing need not have the same columns. */
export class MapRow extends Array<readonly [column: string, value: Term]> {}

/** Returns the term that rabbitmqctl passes to its formatters for a row. */
export const rowToTerm = (row: Row): Term => (row instanceof MapRow ? atomMap(row) : atomPairs(row))
