import stringWidth from 'string-width'

export type Lines = readonly (readonly string[])[]

/** Returns the width of each column on a terminal. */
export function measureColumns(lines: Lines): number[] {
  const widths: number[] = []
  for (const line of lines) {
    line.forEach((text, index) => {
      for (const part of text.split('\n')) widths[index] = Math.max(widths[index] ?? 0, measureWidth(part))
    })
  }
  return widths
}

const isAscii = (text: string) => /^[ -~]*$/.test(text)

/** ASCII text is as wide as it is long, and nearly all text is ASCII. */
export const measureWidth = (text: string) => (isAscii(text) ? text.length : stringWidth(text))

/** Shortens text to a width; wide characters count twice, and combining ones stay with their letter. */
export function cut(text: string, width: number, mark = ''): string {
  return measureWidth(text) <= width ? text : [...take(split(text), width - mark.length), mark.slice(0, width)].join('')
}

/** Keeps both ends of a text, because names often differ only in the last characters. */
export function cutMiddle(text: string, width: number, mark: string): string {
  if (measureWidth(text) <= width) return text
  const characters = split(text)
  const room = width - mark.length
  const end = take(characters.toReversed(), Math.floor(room / 2)).reverse()
  return [...take(characters, room - measureWidth(end.join(''))), mark, ...end].join('')
}

/** Breaks a text into lines, after a blank or a comma if possible. */
export function wrap(text: string, width: number): string[] {
  const lines: string[] = []
  for (let left = split(text); left.length > 0; ) {
    // Some characters are wider than a line.
    const full = Math.max(1, take(left, width).length)
    const line = left.slice(0, full + 1)
    const gap = line.length > full ? line.findLastIndex((one, at) => one === ' ' || (one === ',' && at < full)) : -1
    const end = gap > 0 ? gap + 1 : full
    lines.push(left.slice(0, end).join('').trimEnd())
    left = left.slice(end)
  }
  return lines
}

/** Splits text into characters as people see them, such as a letter with its accents. */
const split = (text: string): string[] =>
  isAscii(text) ? text.split('') : Array.from(new Intl.Segmenter().segment(text), ({segment}) => segment)

/** Returns the first characters that fit into a width. */
function take(characters: readonly string[], width: number): string[] {
  let left = width
  const end = characters.findIndex((character) => {
    left -= measureWidth(character)
    return left < 0
  })
  return characters.slice(0, end === -1 ? undefined : end)
}
