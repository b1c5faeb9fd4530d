import {describe, expect, it} from 'vitest'
import {formatRows, formatValue} from '../../../../src/output/formatters/pretty_table.ts'
import {atom, float, map, pipeOptions, row, terminalOptions, tuple, unsafeText} from '../terms.ts'

const text = (...lines: string[]) => `${lines.join('\n')}\n`

describe('pretty_table', () => {
  it('draws a line between all rows, without colours in a pipe', () => {
    const list = [
      row({user: '日本', tags: [atom('monitoring'), atom('administrator')]}),
      row({user: 'guest', tags: []}),
    ]
    expect(formatRows(list, pipeOptions)).toBe(
      text(
        '┌───────┬───────────────────────────┐',
        '│ user  │ tags                      │',
        '├───────┼───────────────────────────┤',
        '│ 日本  │ monitoring, administrator │',
        '├───────┼───────────────────────────┤',
        '│ guest │                           │',
        '└───────┴───────────────────────────┘',
      ),
    )
  })

  it.each([
    [null, ''],
    [atom('nil'), 'nil'],
    [12, '12'],
    [0.1, '0.100000'],
    [float(1), '1.000000'],
    ['x\ty', 'x       y'],
    [['a', ['b', 1]], 'a, b, 1'],
    [tuple(atom('x'), 1), '{x,1}'],
    [map({a: 'b'}), '#{<<"a">> => <<"b">>}'],
  ])('prints %j in a cell', (term, cell) => {
    expect(formatRows([row({c: term})], pipeOptions)).toContain(`│ ${cell.padEnd(1)} │`)
  })

  it('prints a long table as one table', () => {
    const list = Array.from({length: 450}, (_, index) => row({n: index, é: 'x'}))
    const lines = formatRows(list, pipeOptions).split('\n')
    expect(lines).toHaveLength(2 * 450 + 4)
    expect(lines.filter((line) => line === '├─────┼───┤')).toHaveLength(450)
    expect(lines.slice(-4)).toEqual(['├─────┼───┤', '│ 449 │ x │', '└─────┴───┘', ''])
  })

  it('prints column names in bold if colours are allowed', () => {
    expect(formatRows([row({name: 'q'})], {...pipeOptions, color: true})).toContain('│ \u001b[1mname\u001b[22m │')
  })

  it('prints a value in a box', () => {
    expect(formatValue('hello\nworld', pipeOptions)).toBe(
      text('┌────────┐', '│ Output │', '├────────┤', '│ hello  │', '│ world  │', '└────────┘'),
    )
    expect(formatValue([], pipeOptions)).toBe(
      text('┌────────┐', '│ Output │', '├────────┤', '│ []     │', '└────────┘'),
    )
    expect(formatRows([], pipeOptions)).toBe('')
  })

  it('escapes control characters on a terminal', () => {
    expect(formatRows([row({name: unsafeText})], terminalOptions)).toContain(
      '│ a\\u{1b}[2Jb\\u{7}\\u{9b}c\\u{7f}\\u{202e}d\\u{61c}\\u{9}e\\u{a}f │',
    )
  })
})
