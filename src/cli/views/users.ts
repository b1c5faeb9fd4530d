import * as session from '../../client/api/session/index.js'
import type {User} from '../../client/api/users/index.js'
import {atoms} from '../../lib/erlang/term.js'
import {type Columns, column} from '../../output/columns.js'
import type {MaybeAtomless} from './atoms.js'

type ListedUser = MaybeAtomless<User>

export const userColumns = {
  user: column<ListedUser>(['name'], ({name}) => name),
  tags: column<ListedUser>(['tags'], ({tags, isAtomless}) =>
    isAtomless ? session.parseTags(tags) : atoms(session.parseTags(tags)),
  ),
} satisfies Columns<ListedUser>
