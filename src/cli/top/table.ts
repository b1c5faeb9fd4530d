import type {TextStyle} from '../../output/colors.ts'
import {padCell, truncateCells} from '../../output/layout.ts'
import type {ScreenLine, TextSpan} from '../../output/screen/lines.ts'
import {escapeLineForTerminal} from '../../output/terminal.ts'

export interface ScreenColumn<T> {
  heading: string
  width: number
  isRightAligned?: boolean
  /** Whether the column takes the remaining width. */
  expands?: boolean
  /** The narrowest screen, in characters, on which the column is shown. */
  minScreenWidth?: number
  /** Whether the column tells rows of the same name apart. If it is hidden, its text is appended to such names. */
  isQualifier?: boolean
  text(item: T): string
  style?(item: T): TextStyle | undefined
}

interface TableLayout {
  columns: number
  /** The index of the highlighted row. */
  cursor?: number
  isAscii: boolean
}

export function numberColumn<T>(heading: string, width: number, text: (item: T) => string): ScreenColumn<T> {
  return {heading, width, isRightAligned: true, text}
}

/** Draws a table that fills the width of the screen. */
export function drawTable<T>(
  allColumns: readonly ScreenColumn<T>[],
  items: readonly T[],
  {columns, cursor, isAscii}: TableLayout,
): ScreenLine[] {
  const visibleColumns = allColumns.filter(({minScreenWidth = 0}) => columns >= minScreenWidth)
  const usedWidth = visibleColumns.reduce((sum, {width}) => sum + width + 1, 1)
  const widths = visibleColumns.map(({width, expands}) => (expands ? width + Math.max(0, columns - usedWidth) : width))
  const qualifier = allColumns.find((column) => column.isQualifier && !visibleColumns.includes(column))
  const texts = visibleColumns.map(({text, expands = false}, index) => {
    const isAmbiguous = (item: T) => expands && items.some((other) => other !== item && text(other) === text(item))
    const cells = items.map((item) => text(item) + (qualifier && isAmbiguous(item) ? ` (${qualifier.text(item)})` : ''))
    return truncateCells(cells.map(escapeLineForTerminal), widths[index] as number, isAscii ? '~' : '…', expands)
  })
  const formatCell = (index: number, text = '') =>
    `${padCell(text, widths[index] as number, visibleColumns[index]?.isRightAligned)} `
  const headings = visibleColumns.map(({heading}, index) => formatCell(index, heading))
  const rows = items.map((item, row): ScreenLine => {
    const isSelected = row === cursor
    const cells = visibleColumns.map(
      (column, index): TextSpan => ({
        text: formatCell(index, texts[index]?.[row]),
        style: isSelected ? 'inverse' : column.style?.(item),
      }),
    )
    return [isSelected ? '>' : ' ', ...cells]
  })
  return [[{text: ` ${headings.join('')}`, style: 'bold'}], ...rows]
}
