import {wrapText} from './width.ts'

const unsafeCharacters = /[\p{Cc}\p{Bidi_Control}]/gu

/**
 * Matches Unicode's line separators, and the last `#` of `##[…]` or `##vso[…]`, which GitHub Actions and Azure Pipelines
 * run as commands anywhere in a line.
 */
const logMarkupPattern = /[\u2028\u2029]|(?<=#)#(?=(?:vso)?\[)/gi

/** Escapes all control characters, for example as `\u{1b}`, and the commands of CI logs, such as a leading `::`. */
export const escapeLineForTerminal = (text: string) =>
  text
    .replace(unsafeCharacters, escapeCharacter)
    .replace(logMarkupPattern, escapeCharacter)
    .replace(/^(\s*):(?=:.*::)/, (_, indent) => indent + escapeCharacter(':'))

/** Escapes control characters other than newlines and tabs. */
export const escapeForTerminal = (text: string) => replaceExcept('\n\t', text, escapeCharacter)

/** The SGR sequences that rmqctl uses for bold and colours, without the leading ESC. */
const styleSequencePattern = /^\[(?:0|1|2|22|31|32|33|39)m/

/** Escapes control characters other than newlines, tabs and the sequences that rmqctl uses for bold and colours. */
export const escapeStyledForTerminal = (text: string) =>
  text.replace(unsafeCharacters, (character, index: number) => {
    const isStyleSequence = character === '\u001b' && styleSequencePattern.test(text.slice(index + 1, index + 5))
    return isStyleSequence || '\n\t'.includes(character) ? character : escapeCharacter(character)
  })

/** Joins lines of prose, and escapes them even for a pipe, so that a newline in a name cannot forge a line. */
export function joinLines(lines: readonly string[], hasColor = false): string {
  const escapeStyled = (line: string) =>
    line
      .split(/(?=\p{Cc})/u)
      .map((part) =>
        part.startsWith('\u001b') && styleSequencePattern.test(part.slice(1))
          ? `\u001b${escapeLineForTerminal(part.slice(1))}`
          : escapeLineForTerminal(part),
      )
      .join('')
  return lines.map((line) => `${hasColor ? escapeStyled(line) : escapeLineForTerminal(line)}\n`).join('')
}

/** Wraps one line of prose. It is escaped first, because that changes its width. */
export const wrapLine = (line: string, width: number): string[] => wrapText(escapeLineForTerminal(line), width)

/** Escapes control characters except newlines, and log markup, as `\uXXXX`, which JSON and YAML parsers decode. */
export const escapeControlCharacters = (text: string) =>
  replaceExcept('\n', text, escapeAsJson).replace(logMarkupPattern, escapeAsJson)

const escapeAsJson = (character: string) => `\\u${toHex(character).padStart(4, '0')}`

const escapeCharacter = (character: string) => `\\u{${toHex(character)}}`

const toHex = (character: string) => character.charCodeAt(0).toString(16)

const replaceExcept = (preserved: string, text: string, replacer: (character: string) => string) =>
  text.replace(unsafeCharacters, (character) => (preserved.includes(character) ? character : replacer(character)))
