import type {Output} from './io.ts'
import {escapeLineForTerminal, wrapLine} from './terminal.ts'
import {wrapText} from './width.ts'

/** The width at which to wrap text. Unlimited in a pipe, so that grep matches whole entries. */
export const getWrapWidth = (stream: Output): number => (stream.isTTY && stream.columns) || Number.POSITIVE_INFINITY

/** Wraps a paragraph with a hanging indent. */
export const formatParagraph = (text: string, width: number, indent = 0): string =>
  wrapText(text, width - indent).join(`\n${' '.repeat(indent)}`)

export type DescriptionListItem = readonly [term: string, meaning: string]

/** Formats a two-column list, as in help pages. A term that is too wide for its column gets a line of its own. */
export function formatDescriptionList(
  items: readonly DescriptionListItem[],
  width: number,
  column = findDescriptionColumn(items, width),
): string[] {
  return items.flatMap(([term, description]) => {
    const [firstLine = '', ...otherLines] = wrapLine(description, Math.max(width - column, 20))
    const paddedTerm = `  ${escapeLineForTerminal(term)}`.padEnd(column)
    const indentedLines = otherLines.map((line) => ' '.repeat(column) + line)
    return paddedTerm.endsWith('  ')
      ? [paddedTerm + firstLine, ...indentedLines]
      : [paddedTerm, ' '.repeat(column) + firstLine, ...indentedLines]
  })
}

/** Finds the column at which descriptions start: after the longest term that takes at most 45% of the width. */
export function findDescriptionColumn(items: readonly DescriptionListItem[], width: number): number {
  const candidates = items
    .map(([term]) => escapeLineForTerminal(term).length + 4)
    .filter((length) => length <= width * 0.45)
  return candidates.length > 0 ? Math.max(...candidates) : 6
}
