import {amqpTable} from '../../lib/erlang/term.js'
import type {Exchange} from '../../model/topology.js'
import {type Columns, column, fields, fromAtoms} from '../../output/columns.js'

export const exchangeColumns = {
  ...fields<Exchange>()('name', 'durable', 'auto_delete', 'internal', 'policy'),
  ...fields<Exchange>(fromAtoms)('type'),
  arguments: column<Exchange>(['arguments'], (exchange) => amqpTable(exchange.arguments)),
} satisfies Columns<Exchange>
