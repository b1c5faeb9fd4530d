import {expect, it, vi} from 'vitest'
import {PlanProgress} from '../../../../src/cli/plans/plan_progress.ts'
import {queue} from '../../../../src/operations/definitions/kinds/index.ts'
import {Outcomes} from '../../../../src/operations/definitions/plan/outcomes.ts'
import type {Change} from '../../../../src/operations/definitions/plan/plan.ts'
import {useFakeClock} from '../../../helpers/clock.ts'

const createChanges = (count: number, action: string) =>
  Array.from(
    {length: count},
    (_, at) => ({kind: queue, action, item: {vhost: '/', name: `q${at}`}}) as unknown as Change,
  )

it('estimates the time left from the replacements alone, before the first is done', () => {
  useFakeClock()
  const [creations, replacements] = [createChanges(60, 'create'), createChanges(40, 'replace')]
  const progress = new PlanProgress()
  const outcomes = new Outcomes()
  const describe = () => progress.describe([...creations, ...replacements], outcomes)
  expect(describe()).toBe('0 of 100 changes done')
  vi.advanceTimersByTime(60_000)
  for (const change of creations) outcomes.complete(change)
  for (const change of replacements.slice(0, 20)) {
    outcomes.inFlight.add(change)
    outcomes.shares.set(change, 0)
  }
  expect(describe()).toBe('60 of 100 changes done, now 20 queues')
  vi.advanceTimersByTime(10_000)
  for (const change of replacements.slice(0, 20)) outcomes.shares.set(change, 0.5)
  expect(describe()).toBe('60 of 100 changes done, about 30 seconds left, now 20 queues')
})
