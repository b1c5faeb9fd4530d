import type {DisplayColumn} from './display_columns.js'
import {measureWidth, truncateMiddle} from './width.js'

/** Columns are not truncated below this width. */
const minTruncatedWidth = 12

/**
 * Chooses column widths so that a line fits the terminal. The widest column is truncated first, and key columns last.
 *
 * @returns `undefined` if too much would be lost: part of a heading or a number, more than half of a typical row, or
 *   the difference between two keys
 */
export function fitColumns(columns: readonly DisplayColumn[], maxLineWidth: number): number[] | undefined {
  const layouts = columns.map(({heading, texts, isTruncatable, isKey}) => {
    const minWidth = measureWidth(heading)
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

/** Whether distinct values of a key column remain distinct after truncation. */
const keepsKeysDistinct = ({isKey, texts}: DisplayColumn, width: number) =>
  !isKey || new Set(texts.map((text) => truncateMiddle(text, width, '~'))).size === new Set(texts).size

/** Includes the two spaces between columns. */
const lineWidth = (widths: readonly number[]) => widths.reduce((sum, width) => sum + width + 2, -2)

const median = (numbers: readonly number[]) => numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? 0
