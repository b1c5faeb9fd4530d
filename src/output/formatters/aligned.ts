import {getPairs, type Row, type Term} from '../../lib/erlang/term.ts'
import {formatCell} from '../cell.ts'
import {applyStyle, colorizeCell} from '../colors.ts'
import {type DisplayColumn, fitColumns, fitsEntirely, foldHeading, toDisplayColumns} from '../display_columns.ts'
import {alignColumns, truncateCells} from '../layout.ts'
import {escapeLineForTerminal} from '../terminal.ts'
import {measureWidth, wrapText} from '../width.ts'
import type {FormatOptions} from './formatter.ts'
import {formatValue as tableValue} from './table.ts'

const emptyCell = '-'

/** Formats a map or a list of pairs as one row, and any other term as the `table` formatter does. */
export function formatValue(term: Term, options: FormatOptions): string {
  const pairs = getPairs(term)
  if (!pairs) return tableValue(term, options)
  return formatRows(pairs.length === 0 ? [] : [pairs.map(([key, item]) => [formatCell(key), item])], options)
}

/**
 * Formats rows as aligned columns. If the terminal is too narrow, empty columns are omitted unless the user selected
 * them, long headings take two lines, and long cells are truncated. If too much would be lost (see `fitColumns`), each
 * row becomes a block of `name: value` lines.
 */
export function formatRows(source: Iterable<Row>, options: FormatOptions): string {
  const tableRows = [...source]
  if (tableRows.length === 0) return formatEmptyList(options)
  const allColumns = toDisplayColumns(tableRows, options)
  const maxWidth = options.list?.width || Number.POSITIVE_INFINITY
  const isEmpty = (text: string) => ['', '[]', '{}', '#{}'].includes(text)
  const isShown = ({texts}: DisplayColumn) => options.list?.hasExplicitColumns || !texts.every(isEmpty)
  const shownColumns = allColumns.some(isShown) ? allColumns.filter(isShown) : allColumns
  const untruncated = [allColumns, shownColumns].find((each) => fitsEntirely(each, maxWidth))
  const columns = untruncated ?? shownColumns.map(foldHeading)
  const widths = fitColumns(columns, maxWidth)
  if (widths) return formatTable(columns, widths, tableRows.length, options)
  return formatBlocks(allColumns, tableRows.length, options)
}

function formatEmptyList({list, terminal}: FormatOptions): string {
  if (list?.emptyText === undefined) return ''
  const text = list.hint === undefined ? list.emptyText : `${list.emptyText} ${list.hint}`
  return `${terminal ? escapeLineForTerminal(text) : text}\n`
}

function formatTable(columns: DisplayColumn[], widths: number[], rowCount: number, options: FormatOptions): string {
  const {color, list} = options
  const ellipsis = list?.isAscii ? '~' : '…'
  const keepsEnd = ({isKey, texts}: DisplayColumn) => isKey || !texts.some((text) => /^(\[|#?\{)/.test(text))
  const cells = columns.map((each, index) => truncateCells(each.texts, widths[index] ?? 0, ellipsis, keepsEnd(each)))
  const body = Array.from({length: rowCount}, (_, row) => cells.map((texts) => texts[row] || emptyCell))
  const toLines = (heading: string, width = 0) =>
    heading.length > width + 1 ? heading.split('\n') : [heading.replace('\n', '')]
  const headingRows = [-2, -1]
    .map((line) => columns.map(({heading}, index) => toLines(heading, widths[index]).at(line) ?? ''))
    .filter((headings) => headings.some(Boolean))
  const style = (text: string, row: number, index: number) =>
    row < headingRows.length ? text && applyStyle('bold', text) : colorizeCell(text, columns[index]?.name ?? '')
  const isRightAligned = (index: number) => columns[index]?.isNumeric === true
  const lines = alignColumns([...headingRows, ...body], {widths, isRightAligned, ...(color && {style})})
  return lines.map((line) => `${line.trimEnd()}\n`).join('')
}

const minWrapWidth = 20

function formatBlocks(columns: DisplayColumn[], rowCount: number, {headers, color, list}: FormatOptions): string {
  const indent = headers ? Math.max(...columns.map(({heading}) => measureWidth(heading))) + 2 : 0
  const wrapWidth = Math.max(minWrapWidth, (list?.width ?? 0) - indent)
  const formatLine = ({name, heading, texts}: DisplayColumn, row: number) => {
    const label = headers ? `${heading}:` : ''
    const padding = ' '.repeat(indent - measureWidth(label))
    const lines = wrapText(texts[row] || emptyCell, wrapWidth).map((text) => (color ? colorizeCell(text, name) : text))
    return `${color ? applyStyle('bold', label) : label}${padding}${lines.join(`\n${' '.repeat(indent)}`)}\n`
  }
  return Array.from({length: rowCount}, (_, row) => {
    const nonEmptyColumns = list?.hasExplicitColumns ? columns : columns.filter(({texts}) => texts[row] !== '')
    return (nonEmptyColumns.length > 0 ? nonEmptyColumns : columns).map((column) => formatLine(column, row)).join('')
  }).join('\n')
}
