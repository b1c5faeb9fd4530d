import type {Vhost} from '../../client/api/vhosts/index.js'
import {atom, atoms, toAtomTuples} from '../../lib/erlang/term.js'
import {type Columns, column, fields, fromJson, mayBeUndefined} from '../../output/columns.js'

export const vhostColumns = {
  ...fields<Vhost>()('name', 'description', 'protected_from_deletion', 'tracing', 'metadata'),
  tags: column<Vhost>(['tags'], ({tags}) => (Array.isArray(tags) ? atoms(tags) : (tags ?? null))),
  ...mayBeUndefined(
    fields<Vhost>((type) => (type === 'undefined' ? atom(type) : fromJson(type)))('default_queue_type'),
  ),
  cluster_state: column<Vhost>(['cluster_state'], ({cluster_state}) =>
    cluster_state ? toAtomTuples(cluster_state) : null,
  ),
} satisfies Columns<Vhost>
