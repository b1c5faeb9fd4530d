import {describe, expect, it} from 'vitest'
import type {Term} from '../../../../src/lib/erlang/term.ts'
import {formatRows, formatValue} from '../../../../src/output/formatters/table.ts'
import {atom, float, longstr, map, pair, pipeOptions, row, terminalOptions, tuple, unsafeText} from '../terms.ts'

const values: [Term, string][] = [
  ['hello é日', 'hello é日\n'],
  ['', '\n'],
  ['two\nlines', 'two\nlines\n'],
  [[], '\n'],
  [5, '5\n'],
  [float(1), '1.0\n'],
  [atom('ok'), ':ok\n'],
  [true, 'true\n'],
  [null, ':""\n'],
  [map({}), '\n'],
  [map({a: 'x', b: [1, 2]}), 'a\tb\nx\t[1,2]\n'],
  [[pair('x', 1), pair('y', 'é')], 'x\ty\n1\té\n'],
  [['a', 'b'], '["a", "b"]\n'],
  [[atom('x'), atom('y')], '[:x, :y]\n'],
  [[1, 2, 3], '[1, 2, 3]\n'],
  [[97, 98], "'ab'\n"],
  [tuple(atom('x'), 1), '{:x, 1}\n'],
  [[map({a: 1})], '[%{"a" => 1}]\n'],
  [[[pair('x', 1)]], '[[x: 1]]\n'],
]

describe('table', () => {
  const list = [
    row({name: 'q 1', arguments: [longstr('k', 'é')], policy: null}),
    row({name: 'tab\there', arguments: [], policy: 'p'}),
  ]

  it('separates names and cells by tabs', () => {
    expect(formatRows(list, pipeOptions)).toBe('name\targuments\tpolicy\nq 1\t[{"k","é"}]\t\ntab\there\t[]\tp\n')
  })

  it('omits the column names on request', () => {
    expect(formatRows(list, {...pipeOptions, headers: false})).toBe('q 1\t[{"k","é"}]\t\ntab\there\t[]\tp\n')
    expect(formatValue(map({a: 1}), {...pipeOptions, headers: false})).toBe('1\n')
  })

  it('pads cells to the length of the column name, in characters', () => {
    const padded = row({name: 'é', durable: 'e\u0301😀', pid: 'longer'})
    expect(formatRows([padded], {...pipeOptions, padToHeader: true})).toBe(
      'name\tdurable\tpid\né   \te\u0301😀     \tlonger\n',
    )
  })

  it('prints nothing for no rows', () => {
    expect(formatRows([], pipeOptions)).toBe('')
  })

  it('escapes control characters on a terminal', () => {
    expect(formatRows([row({name: unsafeText})], terminalOptions)).toBe(
      'name\na\\u{1b}[2Jb\\u{7}\\u{9b}c\\u{7f}\\u{202e}d\\u{61c}\\u{9}e\\u{a}f\n',
    )
    expect(formatRows([row({name: unsafeText})], pipeOptions)).toBe(`name\n${unsafeText}\n`)
    expect(formatValue(unsafeText, terminalOptions)).toBe('a\\u{1b}[2Jb\\u{7}\\u{9b}c\\u{7f}\\u{202e}d\\u{61c}\te\nf\n')
  })

  for (const [term, text] of values) {
    it(`prints the value ${JSON.stringify(text)}`, () => {
      expect(formatValue(term, pipeOptions)).toBe(text)
    })
  }
})
