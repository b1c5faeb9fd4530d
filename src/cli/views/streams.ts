import type {StreamClient} from '../../client/api/streams.js'
import {groupValues} from '../../lib/collections.js'
import {type Row, rowToTerm, type Term} from '../../lib/erlang/term.js'
import {column, fromAtoms, pidColumn} from '../../output/columns.js'
import type {FormatterName} from '../../output/formatters/index.js'

/** The columns that publishers and consumers share. */
export const streamColumns = {
  stream: column<StreamClient>(['queue.name'], ({queue}) => queue.name),
  node: column<StreamClient>(['connection_details.node'], ({connection_details: {node}}) => fromAtoms(node)),
  'connection_details.name': column<StreamClient>(['connection_details.name'], (item) => item.connection_details.name),
  connection_pid: pidColumn<StreamClient>(['connection_details.node'], ({connection_details: {node}}) => node),
}

/**
 * Returns the terms for the `erlang` and `string` formatters, and `undefined` for the others. rabbitmqctl groups
 * publishers and consumers by connection, which only these two formatters show.
 */
export function groupTermsByConnection<T extends StreamClient>(
  items: readonly T[],
  toRow: (item: T) => Row,
  format: FormatterName,
): Term[] | undefined {
  if (items.length === 0 || (format !== 'erlang' && format !== 'string')) return undefined
  const groups = groupValues(items, (item) => item.connection_details.name)
  const terms = groups.map((group) => group.map((item) => rowToTerm(toRow(item))))
  return format === 'erlang' ? [terms] : terms
}
