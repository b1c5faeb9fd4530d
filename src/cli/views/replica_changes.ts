import type {Change} from '../../client/api/replicas.js'
import {type Columns, fields, shownAs} from '../../output/columns.js'

export const changeColumns = {
  ...fields<Change>()('vhost', 'name', 'size'),
  ...shownAs('exact', fields<Change>()('result')),
} satisfies Columns<Change>

export const failedOnly = (changes: readonly Change[]): Change[] => changes.filter(({result}) => result !== 'ok')
