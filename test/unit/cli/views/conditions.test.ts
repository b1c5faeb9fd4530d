import {describe, expect, it} from 'vitest'
import {parseSelection} from '../../../../src/cli/views/conditions.ts'
import {displayAs, paths} from '../../../../src/output/columns.ts'

const columns = {...displayAs('time', paths('at')), ...paths('size', 'version', 'head_message_timestamp')}
const selects = (condition: string, item: object) => parseSelection({where: [condition]}, columns, 'at').includes(item)
const minutesAgo = (minutes: number) => ({at: Date.now() - minutes * 60_000})

describe('a condition on a time', () => {
  it.each([
    ['at>2h', 121, true],
    ['at>2h', 119, false],
    ['at<5m', 4, true],
    ['at<5m', 6, false],
    ['at>=1.5d', 2161, true],
    ['at<=90s', 2, false],
    ['at>2020-01-01', 0, true],
    ['at<2020-01-01 18:00', 0, false],
  ])('%s, for %i minutes ago, is %s', (condition, minutes, expected) => {
    expect(selects(condition, minutesAgo(minutes))).toBe(expected)
  })

  it('reads a timestamp in seconds or milliseconds', () => {
    const {at} = minutesAgo(90)
    for (const time of [at, Math.floor(at / 1000)]) {
      const holds = (operation: string) => selects(`head_message_timestamp${operation}`, {head_message_timestamp: time})
      expect(['>1h', '>2h', `=${time}`, `!=${time}`, `<${at + 1000}`].map(holds)).toEqual([
        true,
        false,
        true,
        false,
        true,
      ])
    }
  })

  it('selects no missing time', () => {
    expect([selects('at>2h', {}), selects('at<2h', {})]).toEqual([false, false])
  })

  it.each([
    ['at=2h', 'at=2h names a single instant: compare with < or >'],
    ['at!=2026-12-24', 'names a single instant'],
    ['at>5M', "'5M' is not a date, or an age such as 90s, 15m, 2h or 7d"],
    ['at>2', "'2' is not a date, or an age"],
    ['at<2027-02-30', 'is not a date'],
    ['size=>100', 'has no such operator: write >='],
    ['size>2h', "'2h' is not a number, size or date"],
  ])('refuses %s', (condition, message) => {
    expect(() => selects(condition, {})).toThrow(message)
  })

  it('leaves 5m a size in other columns', () => {
    expect([selects('size>5m', {size: 5_000_001}), selects('size>5m', {size: 5_000_000})]).toEqual([true, false])
  })
})

it('compares a number that is written as a string', () => {
  expect([selects('size>9', {size: '10'}), selects('size<9', {size: '10'})]).toEqual([true, false])
})

it.each([
  ['version<5.9', '5.10', false],
  ['version<5.9', '5.8.12', true],
  ['version<=5.9', '5.9.0', true],
  ['version>=5.16.1', 'v5.16.1+a1b2', true],
  ['version<5', 'unknown', false],
])('compares %s with %s part by part', (condition, version, expected) => {
  expect(selects(condition, {version})).toBe(expected)
})
