import type {ReplicaChange} from '../../client/api/queues/replicas.js'
import {type Columns, displayAs, fields} from '../../output/columns.js'

export const replicaChangeColumns = {
  ...fields<ReplicaChange>()('vhost', 'name', 'size'),
  ...displayAs('exact', fields<ReplicaChange>()('result')),
} satisfies Columns<ReplicaChange>

export const filterFailedChanges = (changes: readonly ReplicaChange[]): ReplicaChange[] =>
  changes.filter(({result}) => result !== 'ok')
