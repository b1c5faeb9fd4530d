import {uncheckedPoliciesRule} from '../health/policies.ts'
import {clusterFinding, type UpgradeRule} from './rule.ts'

export const xDeathRule: UpgradeRule = {
  name: 'x-death',
  since: '4.0',
  source: 'release notes of 4.0.1',
  find({cluster}) {
    if (cluster.snapshot.queues.every((queue) => cluster.retention(queue).deadLetterExchange === undefined)) return []
    return clusterFinding(
      'whether applications count retries with the x-death header of republished messages: 4.0 restarts the count at 1',
    )
  },
}

export const skippedChecksRule: UpgradeRule = {
  name: 'skipped-checks',
  source: '',
  find: ({cluster, skippedChecks: messages}) => [
    ...messages.map((message) => ({objects: [], message})),
    ...uncheckedPoliciesRule.find(cluster),
  ],
}
