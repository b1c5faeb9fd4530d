import type {ReplicaChange} from '../../client/api/replicas.js'
import {type Columns, fields, shownAs} from '../../output/columns.js'

export const changeColumns = {
  ...fields<ReplicaChange>()('vhost', 'name', 'size'),
  ...shownAs('exact', fields<ReplicaChange>()('result')),
} satisfies Columns<ReplicaChange>

export const failedOnly = (changes: readonly ReplicaChange[]): ReplicaChange[] =>
  changes.filter(({result}) => result !== 'ok')
