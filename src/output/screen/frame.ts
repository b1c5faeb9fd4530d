import {type Line, lineText} from './lines.js'

export interface Size {
  columns: number
  rows: number
}

/** Some terminals do not know their size. */
export const sizeOf = ({columns, rows}: Partial<Size>): Size => ({columns: columns || 80, rows: rows || 24})

/** What a terminal shows, so that only the rows that differ are written again. */
export class Frame {
  #rows: string[] = []

  constructor(private readonly hasColor: boolean) {}

  /** Returns the text that makes the terminal show these lines; lines below its last row are left out. */
  draw(lines: readonly Line[], {columns, rows}: Size): string {
    const next = Array.from({length: rows}, (_, row) => lineText(lines[row] ?? [], columns, this.hasColor))
    const changed = next.flatMap((text, row) =>
      text === this.#rows[row] ? [] : [`\u001b[${row + 1};1H${text}\u001b[K`],
    )
    this.#rows = next
    return changed.join('')
  }

  /** Forgets what the terminal shows, because its size has changed or another program has written to it. */
  clear(): string {
    this.#rows = []
    return '\u001b[2J'
  }
}
