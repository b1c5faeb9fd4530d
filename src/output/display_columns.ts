import {isInteger, isNumber, type Row, type Term} from '../lib/erlang/term.js'
import {
  formatApproximateDuration,
  formatCount,
  formatDateTime,
  formatNumber,
  formatPerSecond,
  formatSize,
} from '../lib/numbers.js'
import {formatCell} from './cell.js'
import type {DisplayFormat} from './columns.js'
import type {FormatOptions} from './formatters/formatter.js'
import {escapeLineForTerminal} from './terminal.js'

/** A column with human-readable values. */
export interface DisplayColumn {
  name: string
  /** Empty if no headings are printed. */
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
  const {displayFormat, requiredFields} = list?.columns[name] ?? {displayFormat: 'exact', requiredFields: []}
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
