import * as session from '../../client/api/session/index.ts'
import type {User} from '../../client/api/users/index.ts'
import {atoms} from '../../lib/erlang/term.ts'
import {type Columns, column} from '../../output/columns.ts'
import type {MaybeAtomless} from './atoms.ts'

type ListedUser = MaybeAtomless<User>

export const userColumns = {
  user: column<ListedUser>(['name'], ({name}) => name),
  tags: column<ListedUser>(['tags'], ({tags, isAtomless}) =>
    isAtomless ? session.parseTags(tags) : atoms(session.parseTags(tags)),
  ),
} satisfies Columns<ListedUser>
