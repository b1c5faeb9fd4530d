import {resolve} from 'node:path'

import {describe, expect, it} from 'vitest'

import {checkFileFilters, formatRows, formatTotals, parseMatrixArgs} from '../../../scripts/matrix_projects.ts'
import {type ProjectResult, type ProjectStatus, statusOf} from '../../../scripts/test_results.ts'

const statuses: Record<string, ProjectStatus> = {
  processes: 'passed',
  '3.10.8 safety': 'missing',
  '4.2.5 safety': 'failed',
  '4.2.5 parity': 'passed',
  '4.2.5 stock': 'passed',
  '3.8.19 healthy': 'passed',
}
const projects = Object.keys(statuses)
const revision = {hash: 'hash', commit: 'abc', isDirty: false}

describe('the arguments of the matrix', () => {
  it.each([
    [[], projects],
    [
      ['3.10.8', '--project', 'processes'],
      ['processes', '3.10.8 safety'],
    ],
    [['--project=* safety'], ['3.10.8 safety', '4.2.5 safety']],
    [['--project=!*.*'], ['processes']],
  ])('%j select their projects', (args, selected) => {
    expect(parseMatrixArgs(args, projects)).toEqual({projects: selected, isResumed: false, vitestArgs: []})
  })

  it('are otherwise left to vitest, except for --resume', () => {
    expect(parseMatrixArgs(['--resume', '4.2.5', 'moves', '-t', 'keeps'], projects)).toMatchObject({
      isResumed: true,
      vitestArgs: ['moves', '-t', 'keeps'],
    })
  })

  it.each([
    ['4.2', 'RabbitMQ 4.2 is not in the matrix'],
    ['--project=safety', 'No project of the matrix matches "safety"'],
  ])('must not have %s, which selects nothing', (arg, message) => {
    expect(() => parseMatrixArgs(['4.2.5', arg], projects)).toThrow(message)
  })
})

describe('a file filter', () => {
  const files = new Map([
    ['4.2.5 safety', ['test/safety/messages/moves.test.ts']],
    ['4.3 safety', ['test/safety/messages/moves.test.ts', 'test/safety/messages/delayed_retry.test.ts']],
  ])
  const check = (filter: string) => () => checkFileFilters(['moves', filter], ['4.2.5 safety'], files)

  it.each(['Moves', './test/safety/', 'moves.test.ts:12', resolve('test/safety')])('%s is accepted', (filter) => {
    expect(check(filter)).not.toThrow()
  })

  it.each([
    ['mooves', 'No test file of the matrix matches "mooves".'],
    ['delayed_retry', '"delayed_retry" runs only in these projects: 4.3 safety.'],
  ])('%s is refused, although another one matches', (filter, message) => {
    expect(check(filter)).toThrow(message)
  })
})

describe('the table of projects', () => {
  it('has a row for each version and status', () => {
    expect(formatRows(projects, (name) => statuses[name] ?? 'missing')).toEqual([
      '3.8.19   passed   healthy',
      '3.10.8   missing  safety',
      '4.2.5    passed   parity, stock',
      '4.2.5    failed   safety',
      'other    passed   processes',
    ])
  })

  it('ends with the commit and the totals', () => {
    expect(formatTotals(Object.values(statuses), revision)).toBe(
      'All projects at commit abc: 4 passed, 1 failed, 1 missing',
    )
  })
})

it.each([
  ['passed', false, true, 'missing'],
  ['passed', true, true, 'passed'],
  ['passed', true, false, 'passed'],
  ['failed', false, true, 'failed'],
] as const)('a %s result with isFull %s, where needsFull is %s, is %s', (status, isFull, needsFull, expected) => {
  const result: ProjectResult = {...revision, status, isFull, comparisons: []}
  expect(statusOf(result, needsFull)).toBe(expected)
})
