import {describe, expect, it} from 'vitest'

import {faultsPage} from '../../../scripts/faults_page.js'

const createResult = (kind: 'read' | 'change', message: string, status = 'passed') => ({
  status,
  meta: {fault: {fault: 'a | b', kind, exitCode: 69, message, state: 'unchanged'}},
})

describe('the page on faults', () => {
  const page: string = faultsPage([
    createResult('read', 'It said `no` | <x>.'),
    createResult('change', '', 'failed'),
    createResult('read', 'never', 'skipped'),
    {status: 'passed', meta: {}},
  ])
  const rows = page.split('\n').filter((line) => line.startsWith('| a '))

  it('has a row for each fault, and marks failed tests', () => {
    expect(rows).toEqual([
      "| a \\| b | read | 69 | `It said 'no' \\| &lt;x>.` | unchanged | passed |",
      '| a \\| b | change | 69 |  | unchanged | FAILED |',
    ])
  })
})
