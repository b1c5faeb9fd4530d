import type {Exchange} from '../../model/topology.js'
import {type Columns, fields, fromAtoms, tableColumn} from '../../output/columns.js'

export const exchangeColumns = {
  ...fields<Exchange>()('name', 'durable', 'auto_delete', 'internal', 'policy'),
  ...fields<Exchange>(fromAtoms)('type'),
  arguments: tableColumn('arguments'),
} satisfies Columns<Exchange>
