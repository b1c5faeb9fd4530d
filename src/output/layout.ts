/**
 * The layout of all tables without borders. cli-table3 draws those with borders (`box.ts`), and is too slow for long lists:
 * for 10,000 rows it needs 6 s, or 1.4 s in chunks, and this takes about 0.02 s.
 */

import {maxOf} from '../lib/numbers.js'
import {measureWidth} from './width.js'

export type CellGrid = readonly (readonly string[])[]

interface LayoutOptions {
  /** By default those of the widest cells. */
  widths?: readonly number[]
  isRightAligned?: (column: number) => boolean
  /** Adds colours, after the cell was measured. */
  style?: (text: string, row: number, column: number) => string
}

/** Returns the width of the widest line in each column. */
export const measureColumns = (rows: CellGrid, measure = measureWidth): number[] =>
  (rows[0] ?? []).map((_, column) => maxOf(rows.flatMap((cells) => cells[column]?.split('\n') ?? []).map(measure)))

/** Pads a text to a display width. @param styled the same text with colours */
export function padCell(text: string, width: number, isRightAligned = false, styled = text): string {
  const padding = ' '.repeat(Math.max(0, width - measureWidth(text)))
  return isRightAligned ? padding + styled : styled + padding
}

/** Returns a line for each row, with two spaces between columns, and no padding after the last one. */
export function alignColumns(rows: CellGrid, options: LayoutOptions = {}): string[] {
  const {widths = measureColumns(rows), isRightAligned, style} = options
  const formatCell = (text: string, row: number, column: number) => {
    const isRight = isRightAligned?.(column) ?? false
    const width = column < widths.length - 1 || isRight ? (widths[column] ?? 0) : 0
    return padCell(text, width, isRight, style?.(text, row, column))
  }
  return rows.map((cells, row) => cells.map((text, column) => formatCell(text, row, column)).join('  '))
}
