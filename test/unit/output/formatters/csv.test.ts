import {describe, expect, it} from 'vitest'
import type {Row, Term} from '../../../../src/lib/erlang/term.ts'
import {formatRows, formatValue} from '../../../../src/output/formatters/csv.ts'
import {atom, float, longstr, map, pair, pipeOptions, row, terminalOptions, tuple} from '../terms.ts'

const values: [Term, string][] = [
  [[], '\r\n\r\n\n'],
  [map({}), '\r\n\r\n\n'],
  [map({a: 'x', b: [1, 2]}), 'a,b\r\nx,"[1,2]"\r\n\n'],
  [[pair('x', 1), pair('y', 'é')], 'x,y\r\n1,é\r\n\n'],
  [['a', 'b'], 'a,b\r\n\n'],
  [[atom('x'), atom('y')], 'x,y\r\n\n'],
  [[1, 2, 3], '1,2,3\r\n\n'],
  [[97, 98], '97,98\r\n\n'],
  [[map({a: 1})], '#{a => 1}\r\n\n'],
  [[[pair('x', 1)]], '"[{x, 1}]"\r\n\n'],
  [['a,b', 'a"b', 'a\nb', 'a\rb', ' a ', '=1+1'], `"a,b","a""b","a\nb","a\rb", a ,'=1+1\r\n\n`],
]

const lists: [Row[], string][] = [
  [[], ''],
  [
    [
      row({name: 'tab\t"é\\', arguments: [], policy: null}),
      row({name: 'a\nb', arguments: [longstr('k', 'v')], policy: 'p,q'}),
    ],
    '"name","arguments","policy"\n"tab\t""é\\","[]",""\n"a\nb","[{""k"",""v""}]","p,q"\n',
  ],
  [
    [row({a: true, b: float(1), c: map({a: 1}), d: tuple(0, 9, 1), e: atom('nil')})],
    '"a","b","c","d","e"\n"true","1.0","#{a => 1}","{0,9,1}",""\n',
  ],
]

describe('csv', () => {
  for (const [list, text] of lists) {
    it(`prints the rows ${JSON.stringify(text)}`, () => {
      expect(formatRows(list, pipeOptions)).toBe(text)
    })
  }

  for (const [term, text] of values) {
    it(`prints the value ${JSON.stringify(text)}`, () => {
      expect(formatValue(term, pipeOptions)).toBe(text)
    })
  }

  it.each(['=1+1', '+1', '-1', '@SUM(A1)', '\t=1', '\r=1'])('keeps a spreadsheet from running the text %j', (name) => {
    expect(formatRows([row({name})], pipeOptions)).toBe(`"name"\n"'${name}"\n`)
  })

  it('leaves numbers and other text unchanged', () => {
    const rows = [row({a: -1, b: float(-0.5), c: -(2n ** 63n), d: 'a=b', e: "'a"})]
    expect(formatRows(rows, pipeOptions)).toContain(`\n"-1","-0.5","-9223372036854775808","a=b","'a"\n`)
  })

  it('prints a sentence, where rabbitmqctl fails', () => {
    expect(formatValue('Ping succeeded', pipeOptions)).toBe('Ping succeeded\n')
  })

  it('escapes control characters on a terminal', () => {
    expect(formatRows([row({name: 'a\u001bb\n'})], terminalOptions)).toBe('"name"\n"a\\u{1b}b\\u{a}"\n')
  })
})
