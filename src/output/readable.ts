import {isInteger, isNumber, type Row, type Term} from '../lib/erlang/term.js'
import {formatCount, formatDateTime, formatNumber, formatPerSecond, formatSize} from '../lib/numbers.js'
import {cell} from './cell.js'
import type {Look} from './columns.js'
import type {FormatOptions} from './formatters/formatter.js'
import {cellForTerminal} from './terminal.js'

/** A column as people read it. */
export interface ReadableColumn {
  name: string
  /** Empty if no headings are printed. */
  heading: string
  /** One for each row. Some may be empty. */
  texts: string[]
  isNumeric: boolean
  /** Whether it names the row. */
  isKey: boolean
  /** Whether long texts may be shortened. */
  isFlexible: boolean
}

/** Makes the columns of rows that all have the same ones. */
export const readableColumns = (rows: readonly Row[], options: FormatOptions): ReadableColumn[] =>
  (rows[0] ?? []).map(([name], index) => {
    const terms = rows.map((row) => row[index]?.[1] ?? null)
    return readableColumn(name, terms, options)
  })

function readableColumn(
  name: string,
  terms: readonly Term[],
  {headers, list, terminal}: FormatOptions,
): ReadableColumn {
  const safe = terminal ? cellForTerminal : (text: string) => text
  const {look, needs} = list?.columns[name] ?? {look: 'exact', needs: []}
  const texts = terms.map((term) => safe(textOf(term, look)))
  // A column of numbers may have empty cells.
  const isNumeric = terms.some(isNumber) && terms.every((term) => term === null || term === '' || isNumber(term))
  const isKey = needs.some((member) => list?.key.includes(member))
  return {name, heading: headers ? safe(name) : '', texts, isNumeric, isKey, isFlexible: !isNumeric && look !== 'exact'}
}

function textOf(term: Term, look: Look | undefined): string {
  if (!isNumber(term) || look === 'exact') return cell(term)
  if (look === 'size') return formatSize(term)
  if (look === 'rate') return formatPerSecond(term)
  if (look === 'time') return formatDateTime(new Date(Number(term)))
  return isInteger(term) ? formatCount(term) : formatNumber(term)
}
