import Table from 'cli-table3'
import {describe, expect, it, vi} from 'vitest'
import {convertBytes, isUnit} from '../../../../src/cli/views/units.ts'
import {Float} from '../../../../src/lib/float.ts'
import {isAtLeast} from '../../../../src/model/capabilities.ts'
import {isCoreApplication} from '../../../../src/model/erlang_applications.ts'
import {drawBoxTable} from '../../../../src/output/box.ts'

describe('a version', () => {
  for (const [version, minVersion, expected] of [
    ['3.10.8', '3.10.8', true],
    ['3.10.8', '3.10.18', false],
    ['3.9.29', '3.10', false],
    ['4.0.5', '3.12', true],
    ['4.3.6-rc.1', '4.3', true],
    ['10.0.0', '4', true],
    ['3.13.7', '4', false],
  ] as const) {
    it(`${version} is ${expected ? '' : 'not '}at least ${minVersion}`, () =>
      expect(isAtLeast(version, minVersion)).toBe(expected))
  }
})

describe('a unit', () => {
  for (const [unit, value] of [
    ['bytes', 1_500_000_000],
    ['BYTES', 1_500_000_000],
    ['kb', new Float(1_500_000)],
    ['MB', new Float(1500)],
    ['gb', new Float(1.5)],
    ['gib', new Float(1.5)],
    ['gi', new Float(1.5)],
    ['mib', new Float(1430.5115)],
    ['terabytes', new Float(0.0015)],
    ['p', new Float(0)],
  ] as const) {
    it(`is ${unit}`, () => {
      expect(isUnit(unit)).toBe(true)
      expect(convertBytes(1_500_000_000, unit)).toEqual(value)
    })
  }

  it('cannot be bogus', () => expect(isUnit('bogus')).toBe(false))
})

describe('core applications', () => {
  it('are the applications of every node', () => {
    const names = ['rabbit', 'rabbitmq_prelaunch', 'rabbitmq_shovel', 'cowboy', 'ddskerl', 'mnesia', 'my_plugin']
    const others = ['rabbitmq_shovel', 'cowboy', 'ddskerl', 'my_plugin']
    expect(names.filter((name) => !isCoreApplication(name, '4.3.6'))).toEqual(others)
  })

  it('include cowlib from 4.1 on', () => {
    expect(isCoreApplication('cowlib', '4.0.5')).toBe(false)
    expect(isCoreApplication('cowlib', '4.1.0')).toBe(true)
  })
})

describe('a table with a multi-line cell', () => {
  it('renders every line without passing a tall cell to cli-table3, which would be slow', () => {
    const lines = Array.from({length: 400}, (_, index) => `line ${index} ${'x'.repeat(80)}`)
    const draw = vi.spyOn(Table.prototype, 'toString')
    const drawn = drawBoxTable([['Output'], [lines.join('\n')], ['end']]).split('\n')
    const cells = (draw.mock.contexts as string[][][]).flatMap((table) => [...table].flat())
    draw.mockRestore()
    expect(cells).toEqual(['Output', ...lines, 'end'])
    expect(drawn).toHaveLength(lines.length + 7)
    expect(drawn[2]).toMatch(/^├─+┤$/)
    expect(drawn[3]).toMatch(/^│ line 0 x+ +│$/)
    expect(drawn[402]).toMatch(/^│ line 399 x+ +│$/)
    expect(drawn[403]).toMatch(/^├─+┤$/)
    expect(drawn[405]).toMatch(/^└─+┘$/)
  })
})
