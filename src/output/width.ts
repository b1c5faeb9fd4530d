import {stringWidth} from './string_width.cjs'

const isAscii = (text: string) => /^[ -~]*$/.test(text)

/** Returns the display width of a string, with a fast path for ASCII. */
export const measureWidth = (text: string): number => (isAscii(text) ? text.length : stringWidth(text))

/** Truncates text to a display width. Wide characters count as two, and grapheme clusters are not split. */
export const truncateEnd = (text: string, width: number): string =>
  measureWidth(text) <= width ? text : takeFitting(splitGraphemes(text), width).join('')

interface WrapOptions {
  /** The indentation of all lines but the first. */
  indent?: number
  /** Whether to break only at spaces, so that a long name or URL stays in one piece. */
  keepsWords?: boolean
}

/** Wraps one line of text, after a space or a comma if possible. */
export function wrapText(text: string, width: number, {indent = 0, keepsWords = false}: WrapOptions = {}): string[] {
  const lines: string[] = []
  for (let remaining = splitGraphemes(text); remaining.length > 0;) {
    const margin = lines.length === 0 ? 0 : indent
    // A single character may be wider than the line.
    const end = findBreak(remaining, Math.max(1, takeFitting(remaining, width - margin).length), keepsWords)
    lines.push(' '.repeat(margin) + remaining.slice(0, end).join('').trimEnd())
    remaining = remaining.slice(end)
  }
  return lines
}

/** Chooses where to wrap a text of which `fittingCount` characters fit on a line. Returns the length of the first line. */
function findBreak(characters: readonly string[], fittingCount: number, keepsWords: boolean): number {
  if (characters.length <= fittingCount) return characters.length
  const isBreak = (character: string, index: number) =>
    character === ' ' || (character === ',' && index < fittingCount && !keepsWords)
  const lastBreak = characters.slice(0, fittingCount + 1).findLastIndex(isBreak)
  if (lastBreak > 0) return lastBreak + 1
  return keepsWords ? characters.indexOf(' ', fittingCount) + 1 || characters.length : fittingCount
}

export const splitGraphemes = (text: string): string[] =>
  isAscii(text) ? text.split('') : Array.from(new Intl.Segmenter().segment(text), ({segment}) => segment)

function takeFitting(characters: readonly string[], width: number): string[] {
  let remainingWidth = width
  const end = characters.findIndex((character) => {
    remainingWidth -= measureWidth(character)
    return remainingWidth < 0
  })
  return characters.slice(0, end === -1 ? undefined : end)
}
