import {compareBytes} from '../../lib/byte_order.ts'
import {isObject, type Json, type JsonObject, stringify} from '../../lib/json.ts'
import {AdminUsageError} from './errors.ts'
import {dumps, dumpsPretty, pythonStr} from './python.ts'

/** A list as rows of text. A cell is `null` if the broker returned `null`, and an empty string if the field is missing. */
interface AdminTable {
  columns: readonly string[]
  rows: readonly (readonly (string | null)[])[]
}

export interface AdminListOptions {
  /** The columns to print. If empty, all are printed. */
  columns: readonly string[]
  /** Columns that are printed as JSON instead of being flattened. */
  json?: readonly string[] | undefined
  /** How many levels of nested values become columns, if no columns are selected. */
  depth: number
  /** Whether to print the header of the `tsv` format, and `No items` for an empty list. */
  isVerbose: boolean
}

const leadingColumns = ['vhost', 'name', 'type', 'source', 'destination', 'destination_type', 'routing_key']

/** Flattens the fields of objects into columns such as `queue_totals.messages`. */
function tabulate(items: readonly JsonObject[], options: AdminListOptions): AdminTable {
  const {columns: requestedColumns, json = [], depth} = options
  const printsAllColumns = requestedColumns.length === 0
  const levels = printsAllColumns ? depth : Number.POSITIVE_INFINITY
  const flattenedItems = items.map((item) => new Map(flatten(item, levels, json)))
  const columns = printsAllColumns
    ? [...new Set(flattenedItems.flatMap((cells) => [...cells.keys()]))].sort(compareColumns)
    : requestedColumns
  const rows = flattenedItems.map((cells) =>
    columns.map((column) => cells.get(column) ?? (cells.has(column) ? null : '')),
  )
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
    if (!isObject(value)) yield [column, formatCell(value)]
    else if (json.includes(name)) yield [column, dumps(value)]
    else if (levels > 1) yield* flatten(value, levels - 1, json, `${column}.`)
  }
}

function formatCell(value: Json): string | null {
  if (value === null) return null
  if (!Array.isArray(value)) return pythonStr(value)
  return value.every((item) => typeof item === 'string') ? value.join(' ') : dumps(value)
}

function compareColumns(a: string, b: string): number {
  const [rankA, rankB] = [a, b].map((column) => leadingColumns.indexOf(column)) as [number, number]
  if (rankA === -1 && rankB === -1) return compareBytes(a, b)
  return rankA === -1 ? 1 : rankB === -1 ? -1 : rankA - rankB
}

type TableFormatter = (table: AdminTable, isVerbose: boolean) => string[]

const formatTsv: TableFormatter = ({columns, rows}, isVerbose) =>
  [...(isVerbose ? [columns] : []), ...rows].map((cells) => cells.map((cell) => cell ?? '').join('\t'))

const formatLong: TableFormatter = ({columns, rows}) => {
  const width = Math.max(...columns.map(countCodePoints))
  const separator = `\n${'-'.repeat(80)}\n`
  const formatRow = (cells: readonly (string | null)[]) =>
    columns.map((column, i) => `${' '.repeat(width - countCodePoints(column))}${column}: ${cells[i] ?? 'None'}`)
  return [separator, ...rows.flatMap((cells) => [...formatRow(cells), separator])]
}

const formatTable: TableFormatter = ({columns, rows}) => {
  const widths = columns.map((column, i) =>
    rows.reduce((widest, cells) => Math.max(widest, countCodePoints(cells[i] ?? '')), countCodePoints(column)),
  )
  const border = `+${widths.map((width) => `${'-'.repeat(width + 2)}+`).join('')}`
  const formatRow = (cells: readonly (string | null)[], getLeftPadding: (padding: number) => number) =>
    `|${cells
      .map((cell, i) => {
        const padding = (widths[i] ?? 0) - countCodePoints(cell ?? '')
        const leftPadding = getLeftPadding(padding)
        return ` ${' '.repeat(leftPadding)}${cell ?? ''}${' '.repeat(padding - leftPadding)} |`
      })
      .join('')}`
  const header = formatRow(columns, (padding) => Math.floor(padding / 2))
  return [border, header, border, ...rows.map((cells) => formatRow(cells, () => 0)), border]
}

const formatKeyValuePairs: TableFormatter = ({columns, rows}) =>
  rows.map((cells) => columns.map((column, i) => `${column}="${cells[i] ?? 'None'}"`).join(' '))

const formatBashNames: TableFormatter = ({columns, rows}) => {
  const nameIndex = columns.indexOf('name')
  return nameIndex === -1 ? [] : [rows.map((cells) => cells[nameIndex] ?? '').join(' ')]
}

/** The length as Python's `len` counts it. */
const countCodePoints = (text: string) => (/^[\0-\x7f]*$/.test(text) ? text.length : [...text].length)

const tableFormatters: Readonly<Record<string, TableFormatter>> = {
  tsv: formatTsv,
  long: formatLong,
  table: formatTable,
  kvp: formatKeyValuePairs,
  bash: formatBashNames,
}

export const formatNames = ['raw_json', 'pretty_json', ...Object.keys(tableFormatters)]

/** Call this before sending a request, so that no message is removed from a queue and then cannot be printed. */
export function validateFormat(format: string): string {
  if (formatNames.includes(format)) return format
  throw new AdminUsageError(`Format ${format} not recognised`)
}

export function formatAdminList(items: JsonObject[], format: string, options: AdminListOptions): string {
  if (format === 'raw_json') return `${stringify(items)}\n`
  if (format === 'pretty_json') return `${dumpsPretty(items)}\n`
  if (items.length === 0) return options.isVerbose ? 'No items\n' : ''
  const lines = tableFormatters[format]?.(tabulate(items, options), options.isVerbose) ?? []
  return lines.map((line) => `${line}\n`).join('')
}
