import type {TextStyle} from '../../output/colors.js'
import {fitToWidth, type ScreenLine, type TextSpan} from '../../output/screen/lines.js'

/** A column of a table on the screen. */
export interface ScreenColumn<T> {
  heading: string
  width: number
  isRightAligned?: boolean
  /** Whether the column takes the remaining width. */
  expands?: boolean
  /** The column is hidden on narrower screens. */
  minScreenWidth?: number
  text(item: T): string
  style?(item: T): TextStyle | undefined
}

interface TableLayout {
  columns: number
  /** The index of the highlighted row. */
  cursor?: number
  isAscii: boolean
}

/** Defines a right-aligned column. */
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
  const formatCell = (column: ScreenColumn<T>, index: number, text: string) =>
    `${fitToWidth(text, widths[index] as number, column.isRightAligned ? 'right' : 'left', isAscii ? '~' : '…')} `
  const headings = visibleColumns.map((column, index) => formatCell(column, index, column.heading))
  const rows = items.map((item, row): ScreenLine => {
    const isSelected = row === cursor
    const cells = visibleColumns.map(
      (column, index): TextSpan => ({
        text: formatCell(column, index, column.text(item)),
        style: isSelected ? 'inverse' : column.style?.(item),
      }),
    )
    return [isSelected ? '>' : ' ', ...cells]
  })
  return [[{text: ` ${headings.join('')}`, style: 'bold'}], ...rows]
}
