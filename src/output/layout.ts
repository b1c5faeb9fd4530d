/**
 * The layout of aligned tables without borders. cli-table3 draws those with borders (`box.ts`), and is too slow for
 * long lists: for 10,000 rows it needs 6 s, or 1.4 s in chunks, and this takes about 0.02 s.
 */

import {groupValues} from '../lib/collections.ts'
import {maxOf} from '../lib/numbers.ts'
import {measureWidth, splitGraphemes} from './width.ts'

export type CellGrid = readonly (readonly string[])[]

interface LayoutOptions {
  /** The width of each column. By default, that of its widest cell. */
  widths?: readonly number[]
  isRightAligned?: (column: number) => boolean
  /** Adds colours to a cell's text. Widths are measured without them, so they do not affect the alignment. */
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
 * Truncates the cells of a column. Texts that would look alike keep the parts in which they differ, if they fit.
 *
 * @param keepsEnd whether to cut out the middle, because names often differ only in their last characters
 */
export function truncateCells(texts: readonly string[], width: number, ellipsis: string, keepsEnd: boolean): string[] {
  const truncated = new Map<string, string>()
  const truncate = (characters: string[], differences: number[]) =>
    truncateAround(characters, [...differences, 0, keepsEnd ? characters.length - 1 : 0], width, ellipsis)
  const longTexts = [...new Set(texts)].filter((text) => measureWidth(text) > width).map(splitGraphemes)
  // Showing a difference shortens both ends, so any texts with the same first and last character may then look alike.
  for (const group of groupValues(longTexts, (characters) => [characters[0], keepsEnd && characters.at(-1)].join())) {
    for (const characters of group) truncated.set(characters.join(''), truncate(characters, []))
    if (new Set(group.map((characters) => truncated.get(characters.join('')))).size === group.length) continue
    for (const [characters, differences] of findDifferences(group))
      truncated.set(characters.join(''), truncate(characters, differences))
  }
  return texts.map((text) => truncated.get(text) ?? text)
}

/**
 * Pairs each text, an array of characters, with the indexes that tell it apart from the other texts. Among `cat`, `car`
 * and `dog`, `cat` gets 0 (where it first differs from `dog`) and 2 (from `car`). The texts must be distinct.
 */
function findDifferences(texts: [string[], ...string[][]], found: number[] = []): [string[], number[]][] {
  const [first] = texts
  if (texts.length === 1) return [[first, found]]
  let index = found.at(-1) ?? 0
  while (texts.every((text) => text[index] === first[index])) index++
  return groupValues(texts, (text) => text[index]).flatMap((group) => findDifferences(group, [...found, index]))
}

/** Truncates a text: keeps as many characters as fit around the indexes in `anchors`, and puts an ellipsis in each gap. */
function truncateAround(characters: readonly string[], anchors: number[], width: number, ellipsis: string): string {
  const nearest = listNearestIndexes(characters, anchors, width - 1)
  for (let count = nearest.length; count > 0; count--) {
    const kept = new Set(nearest.slice(0, count))
    const markGap = (index: number) => (index === 0 || kept.has(index - 1) ? ellipsis : '')
    const text = characters.map((character, index) => (kept.has(index) ? character : markGap(index))).join('')
    if (measureWidth(text) <= width) return text
  }
  return ellipsis.slice(0, width)
}

/**
 * Returns the indexes of the `count` characters to keep. The selection grows from `anchors` in both directions.
 * Leftwards, it stops at the start of the anchor's word, unless the anchor is the last character.
 */
function listNearestIndexes(characters: readonly string[], anchors: number[], count: number): number[] {
  const last = characters.length - 1
  const findWordStart = (anchor: number) => characters.slice(0, anchor).findLastIndex((each) => /\W/.test(each)) + 1
  const ranges = anchors.map((anchor) =>
    anchor < last ? {anchor, min: findWordStart(anchor)} : {anchor: last, min: 0},
  )
  const indexes = new Set<number>()
  for (let distance = 0; distance <= count && indexes.size < count; distance++)
    for (const {anchor, min} of ranges) {
      indexes.add(Math.min(last, anchor + distance))
      indexes.add(Math.max(min, anchor - distance))
    }
  return [...indexes].slice(0, count)
}
