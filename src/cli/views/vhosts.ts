import type {Vhost} from '../../client/api/vhosts/index.ts'
import {atom, atoms, toAtomTuples} from '../../lib/erlang/term.ts'
import {type Columns, column, fields, fromJson, mayBeUndefined, withKeys} from '../../output/columns.ts'

export const vhostColumns = {
  ...fields<Vhost>()('name', 'description', 'protected_from_deletion', 'tracing'),
  ...withKeys(fields<Vhost>()('metadata')),
  tags: column<Vhost>(['tags'], ({tags}) => (Array.isArray(tags) ? atoms(tags) : (tags ?? null))),
  ...mayBeUndefined(
    fields<Vhost>((type) => (type === 'undefined' ? atom(type) : fromJson(type)))('default_queue_type'),
  ),
  ...withKeys(fields<Vhost>((_, {cluster_state: states}) => (states ? toAtomTuples(states) : null))('cluster_state')),
} satisfies Columns<Vhost>
