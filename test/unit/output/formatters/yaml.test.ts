import {describe, expect, it} from 'vitest'
import {parse} from 'yaml'
import type {Row, Term} from '../../../../src/lib/erlang/term.ts'
import * as yaml from '../../../../src/output/formatters/yaml.ts'
import {atom, float, longstr, map, pair, pipeOptions, row, tuple, unsafeText} from '../terms.ts'

const formatRows = (rows: Row[]) => yaml.formatRows(rows, pipeOptions)
const formatValue = (term: Term) => yaml.formatValue(term, pipeOptions)

describe('yaml', () => {
  it('prints a sequence of maps, with the values of the JSON formatter', () => {
    const queue = row({
      name: 'é日',
      policy: null,
      rate: float(1),
      big: 12345678901234567890n,
      durable: true,
      state: atom('running'),
      tags: [atom('a'), 'b'],
      none: [],
      cluster_state: [pair('rabbit@host', atom('up'))],
      definition: map({}),
    })
    expect(formatRows([queue])).toBe(
      [
        '- name: é日',
        '  policy: ""',
        '  rate: 1.0',
        '  big: 12345678901234567890',
        '  durable: true',
        '  state: running',
        '  tags:',
        '    - a',
        '    - b',
        '  none: []',
        '  cluster_state:',
        '    rabbit@host: up',
        '  definition: {}',
        '',
      ].join('\n'),
    )
  })

  it('keeps every item of an AMQP array', () => {
    const array = tuple('a', atom('array'), [tuple(atom('long'), 1), tuple(atom('long'), 2)])
    const parsed = parse(formatRows([row({arguments: [array, longstr('b', 'x')]})]))
    expect(parsed[0].arguments).toEqual([
      ['a', 'array', Array.of(['long', 1], ['long', 2])],
      ['b', 'longstr', 'x'],
    ])
  })

  it('wraps a sentence', () => {
    expect(formatValue('Ping succeeded')).toBe('message: Ping succeeded\n')
    expect(formatValue('')).toBe('message: ""\n')
    expect(formatValue([])).toBe('[]\n')
    expect(formatRows([])).toBe('[]\n')
  })

  it.each(['yes', 'off', '12', '0x1f', 'null', '~', '# x', 'a: b', ' x', '1:30', 'x'.repeat(200), 'two\nlines'])(
    'prints %j as text',
    (content) => {
      expect(parse(formatValue(content), {version: '1.1'})).toEqual({message: content})
      expect(parse(formatValue(content))).toEqual({message: content})
    },
  )

  it('escapes control characters', () => {
    const printed = formatValue(unsafeText)
    expect(printed).toBe('message: "a\\e[2Jb\\a\\u009bc\\u007f\\u202ed\\u061c\\te\\nf"\n')
    expect(parse(printed)).toEqual({message: unsafeText})
  })
})
