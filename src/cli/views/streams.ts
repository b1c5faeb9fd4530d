import type {StreamClient} from '../../client/api/streams.js'
import {type Row, rowToTerm, type Term} from '../../lib/erlang/term.js'
import {column, fromAtoms, unavailable} from '../../output/columns.js'
import type {FormatterName} from '../../output/formatters/index.js'

/** The columns that publishers and consumers share. */
export const streamColumns = {
  stream: column<StreamClient>(['queue.name'], ({queue}) => queue.name),
  node: column<StreamClient>(['connection_details.node'], ({connection_details: {node}}) => fromAtoms(node)),
  'connection_details.name': column<StreamClient>(['connection_details.name'], (item) => item.connection_details.name),
  ...unavailable({connection_pid: 'connection_details.name'}),
}

/**
 * The terms that `erlang` and `string` print: the original lists publishers and consumers connection by connection, which
 * only these formatters show. Nothing for the other formatters.
 */
export function termsByConnection<T extends StreamClient>(
  items: readonly T[],
  rowOf: (item: T) => Row,
  format: FormatterName,
): Term[] | undefined {
  if (items.length === 0 || (format !== 'erlang' && format !== 'string')) return undefined
  const lists = new Map<string, Term[]>()
  for (const item of items) {
    const {name} = item.connection_details
    const rows = lists.get(name) ?? []
    lists.set(name, rows)
    rows.push(rowToTerm(rowOf(item)))
  }
  const terms = [...lists.values()]
  return format === 'erlang' ? [terms] : terms
}
