import {isInteger, isNumber, type Row, type Term} from '../lib/erlang/term.ts'
import {
  formatApproximateDuration,
  formatCount,
  formatDateTime,
  formatNumber,
  formatPerSecond,
  formatSize,
  maxOf,
} from '../lib/numbers.ts'
import {formatCell} from './cell.ts'
import {type DisplayFormat, findColumn} from './columns.ts'
import type {FormatOptions} from './formatters/formatter.ts'
import {truncateCells} from './layout.ts'
import {escapeLineForTerminal} from './terminal.ts'
import {measureWidth} from './width.ts'

/** A column with human-readable values. */
export interface DisplayColumn {
  name: string
  /** The heading, or '' if no headings are printed. A newline marks where it may break. */
  heading: string
  /** The formatted cells, one per row. Some may be empty. */
  texts: string[]
  isNumeric: boolean
  /** Whether the column identifies the row. */
  isKey: boolean
  isTruncatable: boolean
}

/** Transposes rows into columns. All rows must have the same columns. */
export const toDisplayColumns = (rows: readonly Row[], options: FormatOptions): DisplayColumn[] =>
  (rows[0] ?? []).map(([name], index) => {
    const terms = rows.map((row) => row[index]?.[1] ?? null)
    return toDisplayColumn(name, terms, options)
  })

function toDisplayColumn(name: string, terms: Term[], {headers, list, terminal}: FormatOptions): DisplayColumn {
  const escapeCell = terminal ? escapeLineForTerminal : (text: string) => text
  const {displayFormat, requiredFields} = (list && findColumn(list.columns, name)) ?? {
    displayFormat: 'exact',
    requiredFields: [],
  }
  const texts = terms.map((term) => escapeCell(formatForDisplay(term, displayFormat)))
  // A column of numbers may have empty cells.
  const isNumeric = terms.some(isNumber) && terms.every((term) => term === null || term === '' || isNumber(term))
  const isKey = requiredFields.some((field) => list?.keyFields.includes(field))
  const isTruncatable = !isNumeric && displayFormat !== 'exact'
  return {name, heading: headers ? escapeCell(name) : '', texts, isNumeric, isKey, isTruncatable}
}

function formatForDisplay(term: Term, displayFormat: DisplayFormat | undefined): string {
  if (!isNumber(term) || displayFormat === 'exact') return formatCell(term)
  if (displayFormat === 'size') return formatSize(term)
  if (displayFormat === 'rate') return formatPerSecond(term)
  if (displayFormat === 'time') return formatDateTime(new Date(Number(term)))
  if (displayFormat === 'duration') return formatApproximateDuration(Number(term) * 1000)
  return isInteger(term) ? formatCount(term) : formatNumber(term)
}

/** Returns the column with a newline in its heading, after a `_` or `.`, if the heading exceeds 12 characters. */
export function foldHeading(column: DisplayColumn): DisplayColumn {
  const firstLine = new RegExp(`^(?=.{13}).{0,${Math.floor(column.heading.length * 0.7)}}[_.]`)
  return {...column, heading: column.heading.replace(firstLine, '$&\n')}
}

const minTruncatedWidth = 10

/**
 * Chooses column widths so that a line fits the terminal. The widest column is truncated first, and the columns that
 * identify a row, such as `name`, last.
 *
 * @returns `undefined` if too much would be lost: part of a heading or a number, more than half of a typical row, or the
 *   difference between two values of an identifying column
 */
export function fitColumns(columns: readonly DisplayColumn[], maxLineWidth: number): number[] | undefined {
  const layouts = columns.map(({heading, texts, isTruncatable, isKey}) => {
    const minWidth = maxOf(heading.split('\n').map(measureWidth))
    // An empty cell shows a placeholder.
    const widths = texts.map((text) => Math.max(1, measureWidth(text)))
    const width = widths.reduce((a, b) => Math.max(a, b), minWidth)
    return {
      width,
      medianWidth: median(widths),
      minWidth: isTruncatable ? Math.max(minWidth, Math.min(minTruncatedWidth, width)) : width,
      isKey,
    }
  })
  const isTooWide = lineWidth(layouts.map(({medianWidth}) => medianWidth)) > 2 * maxLineWidth
  if (isTooWide || lineWidth(layouts.map(({minWidth}) => minWidth)) > maxLineWidth) return undefined
  for (const column of layouts) column.width = Math.max(column.minWidth, Math.min(column.width, maxLineWidth))
  while (lineWidth(layouts.map(({width}) => width)) > maxLineWidth) {
    const shrinkable = layouts.filter(({width, minWidth}) => width > minWidth)
    const nonKeyColumns = shrinkable.filter(({isKey}) => !isKey)
    const [widest] = (nonKeyColumns.length > 0 ? nonKeyColumns : shrinkable).sort((a, b) => b.width - a.width)
    if (widest) widest.width--
  }
  const widths = layouts.map(({width}) => width)
  return columns.every((column, index) => keepsKeysDistinct(column, widths[index] ?? 0)) ? widths : undefined
}

const keepsKeysDistinct = ({isKey, texts}: DisplayColumn, width: number) =>
  !isKey || new Set(truncateCells(texts, width, '~', true)).size === new Set(texts).size

export const fitsEntirely = (columns: readonly DisplayColumn[], maxLineWidth: number): boolean =>
  lineWidth(columns.map(({heading, texts}) => maxOf([heading, ...texts].map(measureWidth)))) <= maxLineWidth

/** Returns the width of a line, including the two spaces between columns. */
const lineWidth = (widths: readonly number[]) => widths.reduce((sum, width) => sum + width + 2, -2)

const median = (numbers: readonly number[]) => numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? 0
