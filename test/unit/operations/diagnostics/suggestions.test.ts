import {expect, it} from 'vitest'
import {failureScenarios} from '../../../../scripts/demo/failure_scenarios.ts'
import {healthRules} from '../../../../src/operations/diagnostics/health/index.ts'
import {interruptionRules} from '../../../../src/operations/replace/interrupted.ts'
import {unstagedFindings} from '../../../helpers/unstaged_findings.ts'

/** The files that wait for the finding of a rule on a broker, and run its command. */
const testFiles: Record<string, string> = {
  'node-down': 'test/cluster/doctor.test.ts',
  'queue-down': 'test/cluster/doctor.test.ts',
  'no-spare-member': 'test/cluster/doctor.test.ts',
  'dead-letter-target-down': 'test/cluster/doctor.test.ts',
  maintenance: 'test/cluster/doctor.test.ts',
  'unsynchronised-mirror': 'test/cluster/doctor.test.ts',
  'single-replica': 'test/safety/diagnostics/cluster.slow.test.ts',
  'connection-churn': 'test/safety/diagnostics/cluster.slow.test.ts',
  'idle-tracing': 'test/safety/diagnostics/missing_objects.test.ts',
  'unresponsive-queue': 'test/scale/unresponsive.test.ts',
  'limit-reached': 'test/safety/diagnostics/doctor.test.ts',
  'interrupted-replacement': 'test/safety/diagnostics/doctor.test.ts',
  'unverified-journal': 'test/safety/replace/untrusted_journals.test.ts',
  'messages-in-temporary-queue': 'test/safety/replace/interrupted_conversions.test.ts',
  'messages-in-staging-queue': 'test/safety/messages/interrupted_requeues.test.ts',
  'temporary-policy': 'test/safety/messages/delivery_limits.test.ts',
  'interrupted-deletion': 'test/safety/faults/interrupted_requests.test.ts',
}

const exemptions: Record<string, string> = {
  'no-statistics': 'suggests no command',
  'unchecked-policies': 'suggests no command',
  'unchecked-queues': 'suggests no command',
  'unchecked-consumers': 'suggests no command',
}

it('every rule of doctor has a test that runs its command on a broker, or a reason why not', () => {
  const rules = [...healthRules, ...Object.values(interruptionRules)].map(({name}) => name)
  const covered = [
    ...failureScenarios.map(({rule}) => rule),
    ...[unstagedFindings, testFiles, exemptions].flatMap(Object.keys),
  ]
  expect(new Set(covered)).toEqual(new Set(rules))
})
