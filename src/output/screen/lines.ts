import {cellForTerminal} from '../terminal.js'
import {cut, measureWidth} from '../width.js'

export type Style = 'bold' | 'dim' | 'red' | 'yellow' | 'cyan' | 'inverse'

/** A piece of a line. Its text may come from the broker. */
export type Span = string | {text: string; style?: Style | undefined}

/** One line of a screen, which is cut where the screen ends. */
export type Line = readonly Span[]

const codes: Record<Style, string> = {bold: '1', dim: '2', red: '31', yellow: '33', cyan: '36', inverse: '7'}

/** Writes a line for a terminal, or without colours as plain text. */
export function lineText(line: Line, columns: number, hasColor: boolean): string {
  let left = columns
  let text = ''
  for (const span of line) {
    const {text: whole, style} = typeof span === 'string' ? {text: span, style: undefined} : span
    const part = cut(cellForTerminal(whole), left)
    left -= measureWidth(part)
    text += style && hasColor && part !== '' ? `\u001b[${codes[style]}m${part}\u001b[0m` : part
  }
  return text
}

/** Shortens or fills text to exactly a width. */
export function fit(text: string, width: number, alignment: 'left' | 'right' = 'left', mark = '~'): string {
  const short = cut(cellForTerminal(text), width, mark)
  const space = ' '.repeat(Math.max(0, width - measureWidth(short)))
  return alignment === 'left' ? short + space : space + short
}
