import {ActionCommand} from '../cli/base/action.ts'
import {permissionErrorTexts} from '../cli/errors/error_texts.ts'
import {permissionArgs} from '../cli/flags/permissions.ts'
import * as permissions from '../client/api/permissions/index.ts'

export default class SetPermissionsGlobally extends ActionCommand<typeof SetPermissionsGlobally> {
  static override summary = "Set a user's permissions in every virtual host"
  static override description = "Set a user's permissions in every existing virtual host, with a request for each"
  static override usage = 'set_permissions_globally <username> <conf> <write> <read>'
  static override examples = ['<%= config.bin %> <%= command.id %> alice "" "" ".*"']
  static override section = 'Access Control'
  static override guides = ['access-control', 'vhosts']
  static override access = 'the administrator tag'
  static override exits = {partial: 'The permissions were set in some virtual hosts only'}
  static override isForAllVhosts = true
  static override verifyWith = 'list_permissions'
  static override args = permissionArgs
  static override errorTexts = permissionErrorTexts

  protected override banner() {
    return `Setting permissions for user "${this.args.username}" in all virtual hosts ...`
  }

  protected override async perform() {
    const {username, ...patterns} = this.args
    await permissions.setGlobally(this.client, username, patterns)
  }
}
