import type {TextStyle} from '../colors.ts'
import {applyStyle} from '../colors.ts'
import {escapeLineForTerminal} from '../terminal.ts'
import {measureWidth, truncateEnd} from '../width.ts'

/** A part of a line. Its text may come from the broker, and is escaped when rendered. */
export type TextSpan = string | {text: string; style?: TextStyle | undefined}

/** One line of a screen, which is truncated at the right edge. */
export type ScreenLine = readonly TextSpan[]

/** Converts a screen line to a string at most `columns` wide. Its styles become ANSI sequences only if `hasColor` is true. */
export function renderLine(line: ScreenLine, columns: number, hasColor: boolean): string {
  let remainingWidth = columns
  let text = ''
  for (const span of line) {
    const {text: spanText, style} = typeof span === 'string' ? {text: span, style: undefined} : span
    const visibleText = truncateEnd(escapeLineForTerminal(spanText), remainingWidth)
    remainingWidth -= measureWidth(visibleText)
    text += style && hasColor && visibleText !== '' ? applyStyle(style, visibleText) : visibleText
  }
  return text
}
