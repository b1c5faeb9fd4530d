import {describe, expect, it} from 'vitest'

import {compilePcre} from '../../../../src/lib/erlang/pcre.ts'
import {compileBytePatterns} from '../../../../src/model/byte_pattern.ts'

describe('an Erlang regular expression', () => {
  for (const [pattern, matching, other] of [
    ['^(?i)ord', 'ORDERS', 'my orders'],
    ['(?i)^ord', 'ORDERS', 'my orders'],
    ['^[[:alpha:]]+\\d$', 'ab1', 'ab'],
    ['^[]a]$', ']', 'b'],
    ['\\Aa\\z', 'a', 'ab'],
    ['\\Qa.b\\E$', 'a.b', 'a-b'],
    ['(?P<x>a)(?<y>b)', 'ab', 'a'],
    ['a(?#not a group)b', 'ab', 'a'],
    ['a{', 'a{', 'a'],
    ['^[\\w-.]+$', 'a-b.c', 'a/b'],
    ['^a\\Wb', 'a.b', 'a_b'],
  ] as const) {
    it(`is read as Erlang reads it: ${pattern}`, () => {
      expect(compilePcre(pattern).test(matching)).toBe(true)
      expect(compilePcre(pattern).test(other)).toBe(false)
    })
  }

  for (const pattern of ['(a)\\1', 'a++', '(?>a)', '(?R)', '(*FAIL)', 'a(?i)b', 'a{,2}', '\\R', '[[:^alpha:]]', '(']) {
    it(`is refused, because JavaScript would read it in another way: ${pattern}`, () => {
      expect(() => compilePcre(pattern)).toThrow(SyntaxError)
    })
  }
})

it.each([
  ['^\\w', 'ä', undefined],
  ['^\\W', 'ä', undefined],
  ['^a\\b', 'aä', undefined],
  ['^[[:alpha:]]', 'ä', undefined],
  ['^\\w+\\.', 'orders.ä', true],
  ['^[\\w-.]+$', 'ä', false],
  ['^ä$', 'ä', true],
  ['^(\\b\\w+\\b\\.){2,5}', 'orders.eu.ä', true],
])(
  'matching %s against %s yields %s, which is undefined only if Erlang versions disagree',
  (pattern, name, expected) => {
    expect(compileBytePatterns([pattern])(name)(0)).toBe(expected)
  },
)
