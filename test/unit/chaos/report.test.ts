import {describe, expect, it} from 'vitest'
import {formatSummary, type RoundResult} from '../../chaos/report.ts'

const counts = {confirmed: 1000, lost: 0, lostByBroker: 0, unreachable: 0, duplicated: 0}
const uncounted: RoundResult = {
  broker: '4.2.5',
  round: 1,
  nodeCount: 3,
  publishRate: 5,
  measuredRate: 5,
  operation: 'migrate',
  faults: ['alarm'],
  faultsHit: ['alarm'],
  wasSplit: false,
  exitCodes: [0, 0],
  problems: ['a problem'],
  seconds: 60,
}
const passed: RoundResult = {...uncounted, counts, problems: []}

describe('the table of chaos results', () => {
  it('reports the losses of rmqctl and of RabbitMQ apart, and the rounds that were not counted', () => {
    const table = formatSummary([
      {...passed, counts: {...counts, lostByBroker: 7, duplicated: 2}},
      {...passed, counts: {...counts, lost: 3, unreachable: 4}, problems: ['a problem']},
      uncounted,
    ])
    expect(table).toContain('| Rounds | Failed | Not counted | Confirmed | Lost by rmqctl | Lost by RabbitMQ |')
    expect(table).toContain('| **Total** | 3 | 2 | 1 | 2,000 | 3 | 7 | 4 | 2 |')
  })

  it('does not count a fault that missed', () => {
    const table = formatSummary([{...passed, faults: ['alarm', 'partition']}])
    expect(table).toContain('| One fault | 1 |')
    expect(table).not.toMatch(/Two faults|partition/)
  })

  it('does not count a rate that the publishers did not reach', () => {
    const results = [500, 450, 449].map((measuredRate) => ({...passed, publishRate: 500, measuredRate}))
    expect(formatSummary(results)).toContain('| 500 messages a second | 2 |')
  })
})
