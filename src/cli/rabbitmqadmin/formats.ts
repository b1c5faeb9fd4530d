import {compareBytes} from '../../lib/byte_order.js'
import {isObject, type Json, type JsonObject, stringify} from '../../lib/json.js'
import {Refusal} from './failures.js'
import {dumps, dumpsPretty, str} from './python.js'

/** A cell is null if the broker says so, which is not the same as nothing. */
export interface Table {
  columns: readonly string[]
  rows: readonly (readonly (string | null)[])[]
}

export interface ListOptions {
  /** The columns to print. Without any, all are printed. */
  columns: readonly string[]
  /** Columns that stay JSON. */
  json?: readonly string[] | undefined
  /** How many levels of nested values become columns, if no columns are chosen. */
  depth: number
  /** Whether to print headers and remarks. */
  isVerbose: boolean
}

const leadingColumns = ['vhost', 'name', 'type', 'source', 'destination', 'destination_type', 'routing_key']

/** Turns the members of objects into columns such as `queue_totals.messages`. */
export function tabulate(items: readonly JsonObject[], {columns: chosen, json = [], depth}: ListOptions): Table {
  const isWhole = chosen.length === 0
  const levels = isWhole ? depth : Number.POSITIVE_INFINITY
  const all = items.map((item) => new Map(flatten(item, levels, json)))
  const columns = isWhole ? [...new Set(all.flatMap((cells) => [...cells.keys()]))].sort(compareColumns) : chosen
  const rows = all.map((cells) => columns.map((column) => cells.get(column) ?? (cells.has(column) ? null : '')))
  return {columns, rows}
}

function* flatten(
  item: JsonObject,
  levels: number,
  json: readonly string[],
  prefix = '',
): Generator<[column: string, cell: string | null]> {
  for (const [name, value] of Object.entries(item)) {
    const column = prefix + name
    if (!isObject(value)) yield [column, printCell(value)]
    else if (json.includes(name)) yield [column, dumps(value)]
    else if (levels > 1) yield* flatten(value, levels - 1, json, `${column}.`)
  }
}

function printCell(value: Json): string | null {
  if (value === null) return null
  if (!Array.isArray(value)) return str(value)
  return value.every((item) => typeof item === 'string') ? value.join(' ') : dumps(value)
}

function compareColumns(one: string, other: string): number {
  const [first, second] = [one, other].map((column) => leadingColumns.indexOf(column)) as [number, number]
  if (first === -1 && second === -1) return compareBytes(one, other)
  return first === -1 ? 1 : second === -1 ? -1 : first - second
}

type Print = (table: Table, isVerbose: boolean) => string[]

const printTsv: Print = ({columns, rows}, isVerbose) =>
  [...(isVerbose ? [columns] : []), ...rows].map((cells) => cells.map((cell) => cell ?? '').join('\t'))

const printLong: Print = ({columns, rows}) => {
  const width = Math.max(...columns.map(lengthOf))
  const line = `\n${'-'.repeat(80)}\n`
  const printRow = (cells: readonly (string | null)[]) =>
    columns.map((column, i) => `${' '.repeat(width - lengthOf(column))}${column}: ${cells[i] ?? 'None'}`)
  return [line, ...rows.flatMap((cells) => [...printRow(cells), line])]
}

const printTable: Print = ({columns, rows}) => {
  const widths = columns.map((column, i) =>
    rows.reduce((widest, cells) => Math.max(widest, lengthOf(cells[i] ?? '')), lengthOf(column)),
  )
  const bar = `+${widths.map((width) => `${'-'.repeat(width + 2)}+`).join('')}`
  const printRow = (cells: readonly (string | null)[], before: (space: number) => number) =>
    `|${cells
      .map((cell, i) => {
        const space = (widths[i] ?? 0) - lengthOf(cell ?? '')
        const left = before(space)
        return ` ${' '.repeat(left)}${cell ?? ''}${' '.repeat(space - left)} |`
      })
      .join('')}`
  const head = printRow(columns, (space) => Math.floor(space / 2))
  return [bar, head, bar, ...rows.map((cells) => printRow(cells, () => 0)), bar]
}

const printPairs: Print = ({columns, rows}) =>
  rows.map((cells) => columns.map((column, i) => `${column}="${cells[i] ?? 'None'}"`).join(' '))

const printNames: Print = ({columns, rows}) => {
  const at = columns.indexOf('name')
  return at === -1 ? [] : [rows.map((cells) => cells[at] ?? '').join(' ')]
}

/** In characters, as Python counts them. */
const lengthOf = (text: string) => (/^[\0-\x7f]*$/.test(text) ? text.length : [...text].length)

const tables: Readonly<Record<string, Print>> = {
  tsv: printTsv,
  long: printLong,
  table: printTable,
  kvp: printPairs,
  bash: printNames,
}

export const formatNames = ['raw_json', 'pretty_json', ...Object.keys(tables)]

/** Checked before a request is sent, so that no message is taken from a queue that then cannot be printed. */
export function expectFormat(format: string): string {
  if (formatNames.includes(format)) return format
  throw new Refusal(`Format ${format} not recognised`)
}

export async function formatList(items: readonly JsonObject[], format: string, options: ListOptions): Promise<string> {
  if (format === 'raw_json') return `${await stringify(items)}\n`
  if (format === 'pretty_json') return `${dumpsPretty(items)}\n`
  if (items.length === 0) return options.isVerbose ? 'No items\n' : ''
  return (tables[format]?.(tabulate(items, options), options.isVerbose) ?? []).map((line) => `${line}\n`).join('')
}
