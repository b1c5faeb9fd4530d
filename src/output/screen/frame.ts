import type {Output} from '../io.ts'
import {renderLine, type ScreenLine} from './lines.ts'

export interface ScreenSize {
  columns: number
  rows: number
}

/** Returns the size of a terminal. Defaults to 80×24, since some terminals do not report their size. */
export const getScreenSize = ({columns, rows}: Pick<Output, 'columns' | 'rows'>): ScreenSize => ({
  columns: columns || 80,
  rows: rows || 24,
})

/** Tracks the contents of the screen, so that only changed rows are redrawn. */
export class Frame {
  #rows: string[] = []
  readonly #hasColor: boolean

  constructor(hasColor: boolean) {
    this.#hasColor = hasColor
  }

  /** Returns the output that updates the screen to these lines. Lines below the last row are omitted. */
  draw(lines: readonly ScreenLine[], {columns, rows}: ScreenSize): string {
    const nextRows = Array.from({length: rows}, (_, row) => renderLine(lines[row] ?? [], columns, this.#hasColor))
    const updates = nextRows.flatMap((text, row) =>
      text === this.#rows[row] ? [] : [`\u001b[${row + 1};1H${text}\u001b[K`],
    )
    this.#rows = nextRows
    return updates.join('')
  }

  /** Returns the output that clears the screen, as is needed after a resize or another program's output. */
  clear(): string {
    this.#rows = []
    return '\u001b[2J'
  }
}
