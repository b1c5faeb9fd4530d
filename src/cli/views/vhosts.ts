import type {Vhost} from '../../client/api/vhosts/index.js'
import {atom, atoms, toAtomTuples} from '../../lib/erlang/term.js'
import {type Columns, column, fields} from '../../output/columns.js'

export const vhostColumns = {
  ...fields<Vhost>()('name', 'description', 'protected_from_deletion', 'tracing', 'metadata'),
  tags: column<Vhost>(['tags'], ({tags}) => (Array.isArray(tags) ? atoms(tags) : (tags ?? null))),
  default_queue_type: column<Vhost>(['default_queue_type'], ({default_queue_type: type}) =>
    type === 'undefined' ? atom(type) : (type ?? null),
  ),
  cluster_state: column<Vhost>(['cluster_state'], ({cluster_state}) =>
    cluster_state ? toAtomTuples(cluster_state) : null,
  ),
} satisfies Columns<Vhost>
