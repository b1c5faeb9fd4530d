import {getPairs, type Row, type Term} from '../../lib/erlang/term.js'
import {formatCell} from '../cell.js'
import {bold, colorizeCell} from '../colors.js'
import {type DisplayColumn, fitColumns, toDisplayColumns} from '../display_columns.js'
import {alignColumns} from '../layout.js'
import {escapeLineForTerminal} from '../terminal.js'
import {measureWidth, truncateEnd, truncateMiddle, wrapText} from '../width.js'
import type {FormatOptions} from './formatter.js'
import {formatValue as tableValue} from './table.js'

const emptyCell = '-'

/** Formats a map or a list of pairs as one row, and any other term as the `table` formatter does. */
export function formatValue(term: Term, options: FormatOptions): string {
  const pairs = getPairs(term)
  if (!pairs) return tableValue(term, options)
  return formatRows(pairs.length === 0 ? [] : [pairs.map(([key, item]) => [formatCell(key), item])], options)
}

/**
 * Formats rows as aligned columns. If the terminal is too narrow, empty columns are omitted unless the user selected
 * them. If the table still does not fit, each row becomes a block of `name: value` lines.
 */
export function formatRows(source: Iterable<Row>, options: FormatOptions): string {
  const tableRows = [...source]
  if (tableRows.length === 0) return formatEmptyList(options)
  const allColumns = toDisplayColumns(tableRows, options)
  const nonEmptyColumns = options.list?.hasExplicitColumns
    ? allColumns
    : allColumns.filter(({texts}) => texts.some((text) => text !== ''))
  for (const columns of [allColumns, nonEmptyColumns]) {
    const widths = fitColumns(columns, options.list?.width || Number.POSITIVE_INFINITY)
    if (widths && columns.length > 0) return formatTable(columns, widths, tableRows.length, options)
  }
  return formatBlocks(allColumns, tableRows.length, options)
}

function formatEmptyList({list, terminal}: FormatOptions): string {
  if (list?.emptyText === undefined) return ''
  const text = list.hint === undefined ? list.emptyText : `${list.emptyText} ${list.hint}`
  return `${terminal ? escapeLineForTerminal(text) : text}\n`
}

/** Separates columns by two spaces and trims the end of each line. */
function formatTable(columns: DisplayColumn[], widths: number[], rowCount: number, options: FormatOptions): string {
  const {headers, color, list} = options
  const ellipsis = list?.isAscii ? '~' : '…'
  const truncate = (text: string, index: number) =>
    (columns[index]?.isKey ? truncateMiddle : truncateEnd)(text, widths[index] ?? 0, ellipsis)
  const body = Array.from({length: rowCount}, (_, row) => columns.map(({texts}) => texts[row] || emptyCell))
  const grid = (headers ? [columns.map(({heading}) => heading), ...body] : body).map((cells) => cells.map(truncate))
  const style = (text: string, row: number, index: number) =>
    headers && row === 0 ? bold(text) : colorizeCell(text, columns[index]?.name ?? '')
  const isRightAligned = (index: number) => columns[index]?.isNumeric === true
  const lines = alignColumns(grid, {widths, isRightAligned, ...(color && {style})})
  return lines.map((line) => `${line.trimEnd()}\n`).join('')
}

const minWrapWidth = 20

/** Formats each row as `name: value` lines. Empty values are omitted unless the user selected the columns. */
function formatBlocks(columns: DisplayColumn[], rowCount: number, {headers, color, list}: FormatOptions): string {
  const indent = headers ? Math.max(...columns.map(({heading}) => measureWidth(heading))) + 2 : 0
  const wrapWidth = Math.max(minWrapWidth, (list?.width ?? 0) - indent)
  const formatLine = ({name, heading, texts}: DisplayColumn, row: number) => {
    const label = headers ? `${heading}:` : ''
    const padding = ' '.repeat(indent - measureWidth(label))
    const lines = wrapText(texts[row] || emptyCell, wrapWidth).map((text) => (color ? colorizeCell(text, name) : text))
    return `${color ? bold(label) : label}${padding}${lines.join(`\n${' '.repeat(indent)}`)}\n`
  }
  return Array.from({length: rowCount}, (_, row) => {
    const nonEmptyColumns = list?.hasExplicitColumns ? columns : columns.filter(({texts}) => texts[row] !== '')
    return (nonEmptyColumns.length > 0 ? nonEmptyColumns : columns).map((column) => formatLine(column, row)).join('')
  }).join('\n')
}
