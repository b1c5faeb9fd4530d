import {expect, it} from 'vitest'

import {compareBytes, selectByteComparator} from '../../../src/lib/byte_order.ts'

const texts = [
  '',
  '\0',
  'A',
  'Z',
  'a',
  'aa',
  'a\u007f',
  'ä',
  'ÿ',
  '一',
  '\ud7ff',
  '\ue000',
  '\uffff',
  '😀',
  '😀a',
  '😁',
  'a😀',
  'a\uffff',
]

it('strings are sorted by their UTF-8 bytes', () => {
  for (const one of texts) {
    for (const other of texts) {
      const expected = Buffer.compare(Buffer.from(one), Buffer.from(other))
      expect([one, other, Math.sign(compareBytes(one, other))]).toEqual([one, other, expected])
    }
  }
})

it('strings are sorted the same with and without characters beyond U+FFFF', () => {
  for (const all of [texts, texts.filter((text) => !/\p{Surrogate}|[^\0-\uffff]/u.test(text))]) {
    const sorted = [...all].reverse().sort(selectByteComparator(all))
    expect(sorted).toEqual([...all].sort((one, other) => Buffer.compare(Buffer.from(one), Buffer.from(other))))
  }
})
