import fc from 'fast-check'
import {describe, expect, it} from 'vitest'

import {measureWidth, truncateEnd, truncateMiddle, wrapText} from '../../../src/output/width.js'

/** Parts of emojis, accents, Hangul and flags, which join to characters of any width. */
const parts = fc.constantFrom(...'👩\u200d👧🇩🇪é\u0301ᄀ각1\ufe0f\u20e3a漢🏽 ,'.split(/(?:)/u))
const texts = fc.oneof(
  fc.string({unit: parts}),
  fc.string({unit: 'grapheme'}).map((text) => text.replace(/\p{Cc}/gu, '')),
)

it('truncated text is never wider than its column', () => {
  fc.assert(
    fc.property(texts, fc.integer({min: 1, max: 20}), (text, width) => {
      expect(measureWidth(truncateEnd(text, width, '…'))).toBeLessThanOrEqual(width)
      expect(measureWidth(truncateMiddle(text, width, '…'))).toBeLessThanOrEqual(width)
    }),
  )
})

it('wrapped text loses nothing but whitespace', () => {
  const visible = (text: string) => text.replace(/\s/g, '')
  fc.assert(
    fc.property(texts, (text) => {
      expect(visible(wrapText(text, 5).join(''))).toBe(visible(text))
    }),
  )
  expect(wrapText('one two,three four', 9)).toEqual(['one two,', 'three', 'four'])
})

describe('measureWidth', () => {
  it.each([
    ['Thai letters with marks', 'ที่นี่', 2],
    ['a recent emoji', '🫠', 2],
    ['more characters than are measured at once', '界😀'.repeat(600), 2400],
  ])('measures %s as a terminal shows them', (_, text, width) => {
    expect(measureWidth(text)).toBe(width)
  })
})
