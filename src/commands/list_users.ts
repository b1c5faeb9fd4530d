import {ListCommand} from '../cli/base/list.ts'
import {markAtomless} from '../cli/views/atoms.ts'
import {userColumns} from '../cli/views/users.ts'
import * as users from '../client/api/users/index.ts'

export default class ListUsers extends ListCommand<typeof ListUsers, users.User> {
  static override summary = 'List users and their tags'
  static override aliases = ['diagnostics:list_users']
  static override usage = 'list_users [--no-table-headers]'
  static override examples = ['<%= config.bin %> <%= command.id %> --json']
  static override section = 'Users'
  static override guides = ['access-control']
  static override access = 'the administrator tag'
  static override columns = userColumns
  static override nameColumn = 'user'

  protected readonly listing = {subject: 'users'}

  protected override async items(requiredFields: string[]) {
    return markAtomless(this.client, this.printer, await users.list(this.client, requiredFields))
  }
}
