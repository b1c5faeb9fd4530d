import * as Args from '@oclif/core/args'
import {ListCommand} from '../cli/base/list.ts'
import * as permissions from '../client/api/permissions/index.ts'
import {fields} from '../output/columns.ts'

export default class ListUserPermissions extends ListCommand<typeof ListUserPermissions, permissions.Grant> {
  static override summary = "List a user's permissions in all virtual hosts"
  static override aliases = ['diagnostics:list_user_permissions']
  static override usage = 'list_user_permissions [--no-table-headers] <username>'
  static override examples = ['<%= config.bin %> <%= command.id %> alice']
  static override section = 'Access Control'
  static override guides = ['access-control']
  static override access = 'the administrator tag'
  static override args = {username: Args.string({required: true, description: 'User whose permissions to list'})}
  static override columns = fields<permissions.Grant>()('vhost', 'configure', 'write', 'read')
  static override key = 'vhost'

  protected get listing() {
    return {subject: `permissions for user "${this.args.username}"`}
  }

  protected override items() {
    return permissions.listForUser(this.client, this.args.username)
  }
}
