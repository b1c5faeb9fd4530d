import {describe, expect, it} from 'vitest'
import {escapeControlCharacters, escapeForTerminal, escapeLineForTerminal} from '../../../src/output/terminal.ts'
import {unsafeText} from './terms.ts'

const unsafe = [
  ...[0, 8, 11, 13, 27, 31, 127, 128, 155, 159],
  ...[0x61c, 0x200e, 0x200f, 0x202a, 0x202e, 0x2066, 0x2069],
]

describe('text for a terminal', () => {
  it.each(unsafe)('escapes U+%s', (code) => {
    const character = String.fromCodePoint(code)
    expect(escapeForTerminal(`a${character}b`)).toBe(`a\\u{${code.toString(16)}}b`)
    expect(escapeLineForTerminal(character)).toBe(`\\u{${code.toString(16)}}`)
    expect(JSON.parse(`"${escapeControlCharacters(character)}"`)).toBe(character)
  })

  it('keeps letters of every script', () => {
    const text = 'é ü ß 日本 العربية עברית 😀 \u00a0 ~ \\ "'
    expect(escapeForTerminal(text)).toBe(text)
    expect(escapeLineForTerminal(text)).toBe(text)
  })

  it('keeps newlines and tabs in a text, but not in a cell', () => {
    expect(escapeForTerminal('a\n\tb')).toBe('a\n\tb')
    expect(escapeLineForTerminal('a\n\tb')).toBe('a\\u{a}\\u{9}b')
    expect(escapeForTerminal(unsafeText)).not.toContain('\u001b')
  })
})
