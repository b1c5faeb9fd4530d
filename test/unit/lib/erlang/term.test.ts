import {describe, expect, it} from 'vitest'
import {amqpTable, atoms, Float, propertyList, toAtomTuples} from '../../../../src/lib/erlang/term.ts'
import type {JsonObject} from '../../../../src/lib/json.ts'
import {formatCell} from '../../../../src/output/cell.ts'
import {atom, map, tuple} from '../../output/terms.ts'

describe('amqpTable', () => {
  it('gives each value the type that the API has lost', () => {
    const table: JsonObject = {
      a: 's',
      b: 1,
      c: 2n ** 60n,
      d: new Float(1),
      e: 1.5,
      f: true,
      g: null,
      h: {x: 1},
      i: [1, 's'],
    }
    expect(amqpTable(table)).toEqual([
      tuple('a', atom('longstr'), 's'),
      tuple('b', atom('long'), 1),
      tuple('c', atom('long'), 2n ** 60n),
      tuple('d', atom('double'), new Float(1)),
      tuple('e', atom('double'), 1.5),
      tuple('f', atom('bool'), true),
      tuple('g', atom('void'), atom('undefined')),
      tuple('h', atom('table'), [tuple('x', atom('long'), 1)]),
      tuple('i', atom('array'), [tuple(atom('long'), 1), tuple(atom('longstr'), 's')]),
    ])
  })

  it('sorts the names by their bytes', () => {
    const table = {'~': 0, é: 1, aé: 1, az: 2, B: 1, '10': 1, '9': 1, '\u{1f600}': 1, '\uffff': 1, t: {z: 1, a: 2}}
    expect(formatCell(amqpTable(table))).toBe(
      '[{"10",1},{"9",1},{"B",1},{"az",2},{"aé",1},{"t",[{"a",2},{"z",1}]},{"~",0},{"é",1},{[65535],1},{[128512],1}]',
    )
  })

  it('is empty if there are no arguments', () => {
    expect(amqpTable({})).toEqual([])
  })
})

describe('propertyList', () => {
  it('uses binaries as keys', () => {
    const list = propertyList({overflow: 'reject-publish', 'max-length': 5, nodes: ['a', 'b']})
    expect(formatCell(list)).toBe('[{<<"max-length">>, 5}, {<<"nodes">>, [a, b]}, {<<"overflow">>, reject-publish}]')
  })

  it('is an empty map if there are no properties', () => {
    expect(propertyList({})).toEqual(map({}))
    expect(formatCell(propertyList({}))).toBe('#{}')
  })
})

describe('atoms and pairs', () => {
  it('are printed without quotes', () => {
    expect(formatCell(atoms(['monitoring', 'administrator']))).toBe('[monitoring, administrator]')
    expect(formatCell(toAtomTuples({'rabbit@host1': 'running'}))).toBe('[{rabbit@host1, running}]')
  })
})
