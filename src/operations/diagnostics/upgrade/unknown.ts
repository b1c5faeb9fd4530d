import {clusterFinding, type UpgradeRule} from './rule.js'

export const xDeathRule: UpgradeRule = {
  name: 'x-death',
  category: 'unknown',
  since: '4.0',
  source: 'release notes of 4.0.1',
  find({cluster}) {
    if (cluster.snapshot.queues.every((queue) => cluster.retention(queue).get('dead-letter-exchange') === undefined))
      return []
    return clusterFinding(
      'whether applications count retries with the header x-death of messages that they publish again: 4.0 begins at 1 each time',
    )
  },
}

export const skippedChecksRule: UpgradeRule = {
  name: 'skipped-checks',
  category: 'unknown',
  source: '',
  find: ({skippedChecks: messages}) => messages.map((message) => ({objects: [], message})),
}
