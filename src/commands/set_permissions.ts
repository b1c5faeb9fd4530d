import {ActionCommand} from '../cli/base/action.ts'
import {permissionErrorTexts} from '../cli/errors/error_texts.ts'
import {permissionArgs} from '../cli/flags/permissions.ts'
import {vhost} from '../cli/parser/flags.ts'
import * as permissions from '../client/api/permissions/index.ts'

export default class SetPermissions extends ActionCommand<typeof SetPermissions> {
  static override summary = "Set a user's permissions in a virtual host"
  static override usage = 'set_permissions [--vhost <vhost>] <username> <conf> <write> <read>'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders alice "^orders" ".*" ".*"']
  static override section = 'Access Control'
  static override guides = ['access-control', 'vhosts']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_permissions'
  static override args = permissionArgs
  static override flags = vhost
  static override errorTexts = permissionErrorTexts

  protected override banner() {
    return `Setting permissions for user "${this.args.username}" in vhost "${this.flags.vhost}" ...`
  }

  protected override async perform() {
    const {username, ...patterns} = this.args
    await permissions.set(this.client, this.flags.vhost, username, patterns)
  }
}
