import {fit, type Line, type Span, type Style} from '../../output/screen/lines.js'

/** A column of a table on the screen. */
export interface Column<T> {
  head: string
  width: number
  isRight?: boolean
  /** Whether it gets the space that the others leave. */
  isWide?: boolean
  /** The narrowest screen that has room for it. */
  from?: number
  text(item: T): string
  style?(item: T): Style | undefined
}

interface Layout {
  columns: number
  /** The row under the cursor, which has a mark. */
  cursor?: number
  isAscii: boolean
}

/** Writes a table as wide as the screen. */
export function table<T>(all: readonly Column<T>[], items: readonly T[], {columns, cursor, isAscii}: Layout): Line[] {
  const shown = all.filter(({from = 0}) => columns >= from)
  const used = shown.reduce((sum, {width}) => sum + width + 1, 1)
  const widths = shown.map(({width, isWide}) => (isWide ? width + Math.max(0, columns - used) : width))
  const cell = (column: Column<T>, index: number, text: string) =>
    `${fit(text, widths[index] as number, column.isRight ? 'right' : 'left', isAscii ? '~' : '…')} `
  const head: Line = [
    {text: ` ${shown.map((column, index) => cell(column, index, column.head)).join('')}`, style: 'bold'},
  ]
  const rows = items.map((item, row): Line => {
    const isChosen = row === cursor
    const cells = shown.map(
      (column, index): Span => ({
        text: cell(column, index, column.text(item)),
        style: isChosen ? 'inverse' : column.style?.(item),
      }),
    )
    return [isChosen ? '>' : ' ', ...cells]
  })
  return [head, ...rows]
}
