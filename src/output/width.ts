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
  if (keepsWords) return fillLines(text.split(/(?<! )(?= )/), width, indent)
  const parts = text.split(/(?<! )(?= )|(?<=,)/).flatMap((word) => {
    if (measureWidth(word.trim()) <= width - indent) return word
    // A word that is longer than a line starts a new one.
    const head = truncateEnd(word, width - indent + word.search(/[^ ]/))
    return [head, ...splitGraphemes(word.slice(head.length))]
  })
  return fillLines(parts, width, indent)
}

/** Puts as many parts on each line as fit. A part begins with the spaces before it, and is never broken. */
export function fillLines(parts: readonly string[], width: number, indent: number): string[] {
  const lines: string[] = []
  let [line, lineWidth] = ['', 0]
  for (const part of parts) {
    lineWidth += measureWidth(part)
    if (lineWidth <= width || line.trim() === '') line += part
    else {
      lines.push(line.trimEnd())
      line = ' '.repeat(indent) + part.trimStart()
      lineWidth = measureWidth(line)
    }
  }
  return line.trim() === '' ? lines : [...lines, line.trimEnd()]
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
