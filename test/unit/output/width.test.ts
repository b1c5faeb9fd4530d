import * as fc from 'fast-check'
import {describe, expect, it} from 'vitest'

import {truncateCells} from '../../../src/output/layout.ts'
import {measureWidth, truncateEnd, wrapText} from '../../../src/output/width.ts'

/** Parts of emojis, accents, Hangul and flags, which join to characters of any width. */
const parts = fc.constantFrom(...'👩\u200d👧🇩🇪é\u0301ᄀ각1\ufe0f\u20e3a漢🏽 ,'.split(/(?:)/u))
const texts = fc.oneof(
  fc.string({unit: parts}),
  fc.string({unit: 'grapheme'}).map((text) => text.replace(/\p{Cc}/gu, '')),
)

it('truncated text is never wider than its column', async () => {
  await fc.assert(
    fc.property(fc.array(texts), fc.integer({min: 1, max: 20}), fc.boolean(), (ends, width, keepsEnd) => {
      const cells = ends.flatMap((end) => [end, `a common beginning ${end} and a common end`])
      const truncated = [
        ...truncateCells(cells, width, '…', keepsEnd),
        ...cells.map((cell) => truncateEnd(cell, width)),
      ]
      for (const text of truncated) expect(measureWidth(text)).toBeLessThanOrEqual(width)
    }),
  )
})

describe('truncated cells', () => {
  it('lose their middle or their end', () => {
    expect(truncateCells(['billing.invoices', 'short'], 10, '…', true)).toEqual(['billi…ices', 'short'])
    expect(truncateCells(['billing.invoices', 'short'], 10, '~', false)).toEqual(['billing.i~', 'short'])
  })

  it('keep the words in which they differ', () => {
    const names = ['eu', 'us'].map((region) => `orders.fulfilment.${region}.invoices.retry-queue`)
    expect(truncateCells(names, 20, '…', true)).toEqual(['orders…eu.inv…-queue', 'orders…us.inv…-queue'])
  })

  it('stay distinct wherever they differ', async () => {
    const words = 'orders fulfilment europe invoices high priority retry queue'.split(' ')
    const toName = (changed: number[]) =>
      words.map((word, index) => word + (changed.includes(index) ? '2' : '1')).join('.')
    const position = fc.nat(words.length - 1)
    await fc.assert(
      fc.property(position, position, fc.integer({min: 14, max: 50}), fc.boolean(), (one, other, width, keepsEnd) => {
        const names = [[], [one], [other], [one, other]].map(toName)
        expect(new Set(truncateCells(names, width, '…', keepsEnd)).size).toBe(new Set(names).size)
      }),
    )
  })
})

it('wrapped text loses nothing but whitespace', async () => {
  const visible = (text: string) => text.replace(/\s/g, '')
  await fc.assert(
    fc.property(texts, (text) => {
      expect(visible(wrapText(text, 5).join(''))).toBe(visible(text))
    }),
  )
  expect(wrapText('one two,three four', 9)).toEqual(['one two,', 'three', 'four'])
})

it('a word that is longer than a line starts a new one', () => {
  expect(wrapText('a, messages, b', 8)).toEqual(['a,', 'messages', ', b'])
  expect(wrapText('messages_ready b', 8)).toEqual(['messages', '_ready b'])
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
