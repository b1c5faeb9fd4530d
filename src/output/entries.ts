import type {Output} from './io.js'
import {wrap} from './width.js'

/** The width to wrap text at. In a pipe each entry stays on one line, so that grep finds it whole. */
export const widthOf = (stream: Output): number => (stream.isTTY && stream.columns) || Number.POSITIVE_INFINITY

/** A paragraph whose lines after the first are indented. */
export const paragraph = (text: string, width: number, indent = 0): string =>
  wrap(text, width - indent).join(`\n${' '.repeat(indent)}`)

export type Entry = readonly [term: string, meaning: string]

/** Terms on the left, their meanings on the right. A long term has a line of its own. */
export function entries(list: readonly Entry[], width: number, column = columnOf(list, width)): string {
  const lines = list.flatMap(([term, meaning]) => {
    const [first = '', ...more] = wrap(meaning, Math.max(width - column, 20))
    const start = `  ${term}`.padEnd(column)
    const rest = more.map((line) => ' '.repeat(column) + line)
    return start.endsWith('  ') ? [start + first, ...rest] : [start, ' '.repeat(column) + first, ...rest]
  })
  return lines.join('\n')
}

/** Where the meanings begin: behind the longest term that leaves them most of the line. */
export function columnOf(list: readonly Entry[], width: number): number {
  const fitting = list.map(([term]) => term.length + 4).filter((length) => length <= width * 0.45)
  return fitting.length > 0 ? Math.max(...fitting) : 6
}
