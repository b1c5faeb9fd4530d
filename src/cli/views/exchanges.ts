import type {Exchange} from '../../model/topology.ts'
import {type Columns, fields, fromAtoms, tableColumn} from '../../output/columns.ts'

export const exchangeColumns = {
  ...fields<Exchange>()('name', 'durable', 'auto_delete', 'internal', 'policy'),
  ...fields<Exchange>(fromAtoms)('type'),
  arguments: tableColumn('arguments'),
} satisfies Columns<Exchange>
