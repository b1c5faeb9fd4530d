import {describe, expect, it} from 'vitest'

import {charlistsToBinaries, getProplistValue, parseTerm, termToString} from '../../../../src/lib/erlang/parse.ts'
import {prettyPrint} from '../../../../src/lib/erlang/print.ts'
import {Atom, Float, Tuple} from '../../../../src/lib/erlang/term.ts'

describe('an Erlang term, parsed and printed again', () => {
  for (const text of [
    '[]',
    '{}',
    '#{}',
    '[{a,1},{\'B c\',-2},{d@e,"f"}]',
    '#{a => #{<<"b">> => [1,2]},c => 1.0}',
    '<<>>',
    '<<1,2,255>>'.replace('255', '3'),
    String.raw`"a\"b\\c\e[0m\n"`,
    String.raw`'it\'s'`,
    '[true,false,undefined]',
    '12345678901234567890',
    '1.0e-7',
  ]) {
    it(text, () => expect(prettyPrint(parseTerm(text))).toBe(text))
  }

  it('joins the parts of a long string', () => {
    expect(termToString(parseTerm('"one "\n     "two"'))).toBe('one two')
  })

  it('reads functions, pids and references as atoms', () => {
    expect(parseTerm('[#Fun<erl_eval.1>,<0.1.0>,#Ref<0.1.2.3>]')).toEqual(
      ['#Fun<erl_eval.1>', '<0.1.0>', '#Ref<0.1.2.3>'].map((text) => new Atom(text)),
    )
  })

  for (const text of ['', '[1', '{a', '#{a}', '?', '[1 2]']) {
    it(`refuses ${text || 'nothing'}`, () => expect(() => parseTerm(text)).toThrow(SyntaxError))
  }
})

describe('a value within a term', () => {
  const term = parseTerm('[{ra,[{data_dir,"/var"}]},{rabbit,[{a,<<"b">>},{c,0.5},{d,[]}]}]')

  it('is found by its path', () => {
    expect(termToString(getProplistValue(term, 'ra', 'data_dir'))).toBe('/var')
    expect(termToString(getProplistValue(term, 'rabbit', 'a'))).toBe('b')
    expect(getProplistValue(term, 'rabbit', 'c')).toEqual(new Float(0.5))
    expect(getProplistValue(term, 'rabbit', 'c', 'e')).toBeUndefined()
    expect(getProplistValue(term, 'none', 'a')).toBeUndefined()
    expect(termToString(getProplistValue(term, 'rabbit', 'd'))).toBeUndefined()
  })

  it('is text if it consists of characters', () => {
    expect(charlistsToBinaries(parseTerm('[{a,"b"},{c,[1,2]},#{d => "e"}]'))).toMatchObject([
      new Tuple([new Atom('a'), 'b']),
      new Tuple([new Atom('c'), [1, 2]]),
      {entries: [[new Atom('d'), 'e']]},
    ])
  })
})
