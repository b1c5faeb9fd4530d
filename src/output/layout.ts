/**
 * The layout of all tables without borders. cli-table3 draws those with borders (`box.ts`), and is too slow for long lists:
 * for 10,000 rows it needs 6 s, or 1.4 s in chunks, and this takes about 0.02 s.
 */

import {groupValues} from '../lib/collections.js'
import {maxOf} from '../lib/numbers.js'
import {measureWidth, splitGraphemes} from './width.js'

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

/**
 * Truncates the cells of a column. Texts that would look alike keep the parts in which they differ, as far as they fit.
 *
 * @param keepsEnd whether to truncate the middle, because names often differ only in their last characters
 */
export function truncateCells(texts: readonly string[], width: number, ellipsis: string, keepsEnd: boolean): string[] {
  const truncated = new Map<string, string>()
  const truncate = (characters: string[], forks: number[]) =>
    truncateAround(characters, [...forks, 0, keepsEnd ? characters.length - 1 : 0], width, ellipsis)
  /** @param forks the positions at which these texts have parted from the others */
  const separate = (group: string[][], forks: number[]) => {
    const [first = []] = group
    if (group.length === 1) return void truncated.set(first.join(''), truncate(first, forks))
    let fork = forks.at(-1) ?? 0
    while (group.every((characters) => characters[fork] === first[fork])) fork++
    for (const part of groupValues(group, (characters) => characters[fork] ?? '')) separate(part, [...forks, fork])
  }
  const longTexts = [...new Set(texts)].filter((text) => measureWidth(text) > width).map(splitGraphemes)
  // A fork takes space from both ends, so it may also hide the difference from a text that only begins and ends alike.
  for (const group of groupValues(longTexts, (characters) => [characters[0], keepsEnd && characters.at(-1)].join())) {
    for (const characters of group) separate([characters], [])
    if (new Set(group.map((characters) => truncated.get(characters.join('')))).size < group.length) separate(group, [])
  }
  return texts.map((text) => truncated.get(text) ?? text)
}

/** Keeps the characters around some positions, from the start of each word, and puts an ellipsis in each gap. */
function truncateAround(characters: readonly string[], anchors: number[], width: number, ellipsis: string): string {
  const last = characters.length - 1
  const findStart = (anchor: number) => characters.findLastIndex((each, index) => index < anchor && /\W/.test(each)) + 1
  const ranges = anchors.map((anchor) => [Math.min(anchor, last), anchor >= last ? 0 : findStart(anchor)] as const)
  const nearest = new Set<number>()
  for (let distance = 0; distance < width && nearest.size < width; distance++)
    for (const [at, start] of ranges) nearest.add(Math.min(last, at + distance)).add(Math.max(start, at - distance))
  for (const kept = [...nearest].slice(0, width - 1); kept.length > 0; kept.pop()) {
    const indexes = [...kept, characters.length].sort((a, b) => a - b)
    const hasGapBefore = (position: number) => indexes[position] !== (indexes[position - 1] ?? -1) + 1
    const text = indexes.map((index, position) => (hasGapBefore(position) ? ellipsis : '') + (characters[index] ?? ''))
    if (measureWidth(text.join('')) <= width) return text.join('')
  }
  return ellipsis.slice(0, width)
}
