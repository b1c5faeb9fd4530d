import {ListCommand} from '../cli/base/list.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import * as permissions from '../client/api/permissions/index.ts'
import {fields} from '../output/columns.ts'

export default class ListPermissions extends ListCommand<typeof ListPermissions, permissions.Grant> {
  static override summary = 'List the permissions in a virtual host'
  static override aliases = ['diagnostics:list_permissions']
  static override usage = 'list_permissions [--vhost <vhost>] [--no-table-headers]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders']
  static override section = 'Access Control'
  static override guides = ['access-control', 'vhosts']
  static override access = 'the administrator tag'
  static override flags = {...vhost, ...timeout}
  static override columns = fields<permissions.Grant>()('user', 'configure', 'write', 'read')
  static override key = 'user'

  protected get listing() {
    return {subject: 'permissions', vhost: `"${this.flags.vhost}"`}
  }

  protected override items(_fields: string[], vhost: string | undefined) {
    return vhost === undefined ? permissions.list(this.client) : permissions.listInVhost(this.client, vhost)
  }
}
