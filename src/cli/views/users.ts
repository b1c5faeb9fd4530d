import * as session from '../../client/api/session/index.js'
import type {User} from '../../client/api/users/index.js'
import {atoms} from '../../lib/erlang/term.js'
import {type Columns, column} from '../../output/columns.js'

export const userColumns = {
  user: column<User>(['name'], ({name}) => name),
  tags: column<User>(['tags'], ({tags}) => atoms(session.parseTags(tags))),
} satisfies Columns<User>
