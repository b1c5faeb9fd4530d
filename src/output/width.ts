import stringWidth from 'string-width'

export type CellGrid = readonly (readonly string[])[]

/** Returns the display width of each column. */
export function measureColumns(lines: CellGrid): number[] {
  const widths: number[] = []
  for (const line of lines) {
    line.forEach((text, index) => {
      for (const part of text.split('\n')) widths[index] = Math.max(widths[index] ?? 0, measureWidth(part))
    })
  }
  return widths
}

const isAscii = (text: string) => /^[ -~]*$/.test(text)

/** Returns the display width of a string, with a fast path for ASCII. */
export const measureWidth = (text: string) => (isAscii(text) ? text.length : stringWidth(text))

/** Truncates text to a display width. Wide characters count as two, and grapheme clusters are not split. */
export function truncateEnd(text: string, width: number, ellipsis = ''): string {
  return measureWidth(text) <= width
    ? text
    : [...takeFitting(splitGraphemes(text), width - ellipsis.length), ellipsis.slice(0, width)].join('')
}

/** Truncates the middle of a string, because names often differ only in their last characters. */
export function truncateMiddle(text: string, width: number, ellipsis: string): string {
  if (measureWidth(text) <= width) return text
  const characters = splitGraphemes(text)
  const availableWidth = width - ellipsis.length
  const tail = takeFitting(characters.toReversed(), Math.floor(availableWidth / 2)).reverse()
  return [...takeFitting(characters, availableWidth - measureWidth(tail.join(''))), ellipsis, ...tail].join('')
}

/** Wraps text into lines, after a space or a comma if possible. */
export function wrapText(text: string, width: number): string[] {
  const lines: string[] = []
  for (let remaining = splitGraphemes(text); remaining.length > 0; ) {
    // A single character may be wider than the line.
    const fittingCount = Math.max(1, takeFitting(remaining, width).length)
    const line = remaining.slice(0, fittingCount + 1)
    const breakIndex =
      line.length > fittingCount
        ? line.findLastIndex((character, index) => character === ' ' || (character === ',' && index < fittingCount))
        : -1
    const end = breakIndex > 0 ? breakIndex + 1 : fittingCount
    lines.push(remaining.slice(0, end).join('').trimEnd())
    remaining = remaining.slice(end)
  }
  return lines
}

const splitGraphemes = (text: string): string[] =>
  isAscii(text) ? text.split('') : Array.from(new Intl.Segmenter().segment(text), ({segment}) => segment)

/** Returns the leading characters that fit the width. */
function takeFitting(characters: readonly string[], width: number): string[] {
  let remainingWidth = width
  const end = characters.findIndex((character) => {
    remainingWidth -= measureWidth(character)
    return remainingWidth < 0
  })
  return characters.slice(0, end === -1 ? undefined : end)
}
