import type {ReplicaChange} from '../../client/api/queues/replicas.ts'
import {type Columns, displayAs, fields} from '../../output/columns.ts'

export const replicaChangeColumns = {
  ...fields<ReplicaChange>()('vhost', 'name', 'size'),
  ...displayAs('exact', fields<ReplicaChange>()('result')),
} satisfies Columns<ReplicaChange>

export const filterFailedChanges = (changes: readonly ReplicaChange[]): ReplicaChange[] =>
  changes.filter(({result}) => result !== 'ok')
