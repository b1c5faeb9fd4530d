import {describe, expect, it} from 'vitest'

import {type CatalogueCommand, explainIncomplete, parityPage} from '../../../scripts/parity_page.ts'
import type {ProjectResult} from '../../../scripts/test_results.ts'

const catalogue: CatalogueCommand[] = [
  {name: 'grow', tools: ['rabbitmq-queues'], class: 'partial', versions: ['3.10.8', '4.3.6']},
  {name: 'grow', tools: ['rabbitmq-streams'], class: 'none', versions: ['4.3.6']},
  {name: 'list_users', tools: ['rabbitmqctl', 'rabbitmq-diagnostics'], class: 'full', versions: ['3.10.8', '4.3.6']},
]
const compared = (...argv: string[]) => ({compared: [argv]})
const tests = [
  {status: 'passed', meta: compared('rabbitmqctl', '-n', 'x', 'list_users', 'grow')},
  {status: 'failed', meta: compared('rabbitmq-diagnostics', 'list_users', '-q')},
  {status: 'skipped', meta: compared('rabbitmqctl', 'list_users')},
  {status: 'passed', meta: {...compared('rabbitmqctl', 'list_users', '-x'), reason: 'no pids'}},
  {status: 'passed', meta: {}},
  {status: 'passed', meta: compared('rabbitmqadmin', '-q', 'declare', 'queue', 'name=list')},
  {status: 'passed', meta: {...compared('rabbitmqadmin', 'declare', 'queue'), reason: 'a stack trace'}},
  {status: 'passed', meta: compared('rabbitmqadmin', '--version')},
]
const row = (page: string, name: string) => page.split('\n').filter((line) => line.startsWith(`| ${name} |`))

describe('the page on parity', () => {
  const page = parityPage(
    catalogue,
    ['3.10.8', '4.3'],
    [tests, [{status: 'passed', meta: compared('rabbitmq-streams', 'grow', 'a')}]],
    ['abc', 'abc'],
  )

  it('states the commits of its results', () => {
    expect(page).toContain('\nThe results are from commit `abc`.\n')
    expect(parityPage([], [], [], ['def', 'abc'])).toContain('\nThe results are from commits `abc`, `def`, which')
  })

  it('counts the comparisons of a command that differs, and gives the reasons', () => {
    expect(row(page, '`list_users`')).toEqual(['| `list_users` | 1 of 3 | no pids |'])
    expect(row(page, 'rabbitmqadmin')).toEqual(['| rabbitmqadmin | 2 of 3 | a stack trace |'])
  })

  it('has no row for a command that matches, and names one that was not compared', () => {
    expect(row(page, '`grow`')).toEqual([])
    expect(page).toContain('which were not compared: `grow`.')
  })

  it('has totals for each version', () => {
    expect(row(page, '3.10.8')).toEqual(['| 3.10.8 | 1 of 3 (33.3 %) | 2 of 3 (66.7 %) |'])
    expect(row(page, '4.3')).toEqual(['| 4.3 | 1 of 1 (100.0 %) |  |'])
  })
})

describe('the results for the page', () => {
  const passed: ProjectResult = {
    status: 'passed',
    hash: 'hash',
    commit: 'abc',
    isDirty: false,
    isFull: false,
    comparisons: [],
  }
  const explain = (result: ProjectResult | undefined) =>
    explainIncomplete(new Map(Object.entries({'4.3 safety': passed, '4.3 parity': result, '4.3 cluster': result})))

  it('may be from different commits', () => expect(explain({...passed, commit: 'def'})).toBeUndefined())

  it.each([
    ['failed', {...passed, status: 'failed' as const}],
    ['no result for the present code and tests', undefined],
    ['ran with uncommitted changes', {...passed, isDirty: true}],
  ])('are incomplete: %s', (problem, result) => expect(explain(result)).toBe(`4.3 parity and 1 more: ${problem}`))
})
