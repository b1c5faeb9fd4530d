import {ListCommand} from '../cli/base/list.js'
import {timeout, vhost} from '../cli/parser/flags.js'
import * as permissions from '../client/api/permissions.js'
import {type Columns, fields} from '../output/columns.js'

type Grant = permissions.Grant

export default class ListPermissions extends ListCommand<typeof ListPermissions, Grant> {
  static override summary = 'List the permissions in a virtual host'
  static override aliases = ['diagnostics:list_permissions']
  static override usage = 'list_permissions [--vhost <vhost>] [--no-table-headers]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders']
  static override section = 'Access Control'
  static override guides = ['access-control', 'vhosts']
  static override access = 'the administrator tag'
  static override flags = {...vhost, ...timeout}
  static override columns = fields<Grant>()('user', 'configure', 'write', 'read') satisfies Columns<Grant>
  static override defaultColumns = ['user', 'configure', 'write', 'read']
  static override key = 'user'

  protected override banner() {
    return `Listing permissions for vhost "${this.flags.vhost}" ...`
  }

  protected override items() {
    return permissions.listInVhost(this.client, this.flags.vhost)
  }
}
