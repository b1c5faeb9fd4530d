import {escapeLineForTerminal} from '../terminal.js'
import {measureWidth, truncateEnd} from '../width.js'

export type TextStyle = 'bold' | 'dim' | 'red' | 'yellow' | 'cyan' | 'inverse'

/** A part of a line. Its text may come from the broker, and is escaped when rendered. */
export type TextSpan = string | {text: string; style?: TextStyle | undefined}

/** One line of a screen, which is truncated at the right edge. */
export type ScreenLine = readonly TextSpan[]

const sgrCodes: Record<TextStyle, string> = {bold: '1', dim: '2', red: '31', yellow: '33', cyan: '36', inverse: '7'}

/** Renders a line with escape sequences, or as plain text without colour. */
export function renderLine(line: ScreenLine, columns: number, hasColor: boolean): string {
  let remainingWidth = columns
  let text = ''
  for (const span of line) {
    const {text: spanText, style} = typeof span === 'string' ? {text: span, style: undefined} : span
    const visibleText = truncateEnd(escapeLineForTerminal(spanText), remainingWidth)
    remainingWidth -= measureWidth(visibleText)
    text += style && hasColor && visibleText !== '' ? `\u001b[${sgrCodes[style]}m${visibleText}\u001b[0m` : visibleText
  }
  return text
}

/** Truncates or pads text to exactly the given width. */
export function fitToWidth(text: string, width: number, alignment: 'left' | 'right' = 'left', ellipsis = '~'): string {
  const truncated = truncateEnd(escapeLineForTerminal(text), width, ellipsis)
  const padding = ' '.repeat(Math.max(0, width - measureWidth(truncated)))
  return alignment === 'left' ? truncated + padding : padding + truncated
}
