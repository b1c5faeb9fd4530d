import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {permissionErrorTexts} from '../cli/errors/error_texts.ts'
import {ifExistsFlag, vhost} from '../cli/parser/flags.ts'
import * as permissions from '../client/api/permissions/index.ts'

export default class ClearPermissions extends ActionCommand<typeof ClearPermissions> {
  static override summary = "Remove a user's permissions in a virtual host"
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders alice']
  static override section = 'Access Control'
  static override guides = ['access-control']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_permissions'
  static override args = {username: Args.string({required: true, description: 'User whose permissions to remove'})}
  static override flags = {...vhost, ...ifExistsFlag}
  static override errorTexts = permissionErrorTexts

  protected override banner() {
    return `Clearing permissions for user "${this.args.username}" in vhost "${this.flags.vhost}" ...`
  }

  protected override async perform() {
    await permissions.clear(this.client, this.flags.vhost, this.args.username)
  }
}
