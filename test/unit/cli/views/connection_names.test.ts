import {describe, expect, it} from 'vitest'

import {decodeConnectionName, encodeConnectionName} from '../../../../src/cli/views/connection_names.ts'

describe('a connection name without spaces', () => {
  for (const [name, compactName] of [
    ['10.0.0.5:50123 -> 10.0.0.1:5672', '10.0.0.5:50123->10.0.0.1:5672'],
    ['[fe80::1%eth0]:50123 -> [::1]:5672', '[fe80::1%25eth0]:50123->[::1]:5672'],
    ['<rabbit@one.1795347505.2785.0>', '<rabbit@one.1795347505.2785.0>'],
    ['Federation link (a: "ä")', 'Federation%20link%20(a:%20%22ä%22)'],
    ['a->b -> c', 'a-%3Eb->c'],
  ] as const) {
    it(`is ${compactName} for ${name}, and can be decoded`, () => {
      expect(encodeConnectionName(name)).toBe(compactName)
      expect(decodeConnectionName(compactName)).toBe(name)
      expect(decodeConnectionName(name)).toBe(name)
    })
  }

  it('is unique, and always a single shell token', () => {
    const pieces = [
      ' ',
      '->',
      ' -> ',
      '-',
      '>',
      '%',
      '%20',
      '2',
      '0',
      "'",
      '"',
      '\\',
      '\t',
      '\u00a0',
      '\u2028',
      'ä',
      '💥',
    ]
    const names = pieces.flatMap((a) => pieces.flatMap((b) => pieces.flatMap((c) => [a + b + c, `x${a}${b}y${c}`])))
    const isSingleToken = (text: string) => !/[\s'"\\]/.test(text)
    expect(
      names.filter(
        (name) =>
          !isSingleToken(encodeConnectionName(name)) || decodeConnectionName(encodeConnectionName(name)) !== name,
      ),
    ).toEqual([])
  })
})
