import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {ifExistsFlag} from '../cli/parser/flags.ts'
import * as users from '../client/api/users/index.ts'

export default class ClearPassword extends ActionCommand<typeof ClearPassword> {
  static override summary = "Remove a user's password"
  static override description =
    "Remove a user's password. The user can then log in only by other means, such as a client certificate"
  static override examples = ['<%= config.bin %> <%= command.id %> alice']
  static override section = 'Users'
  static override guides = ['access-control']
  static override access = 'the administrator tag'
  static override verifyWith = 'authenticate_user'
  static override args = {username: Args.string({required: true, description: 'User whose password to remove'})}
  static override flags = ifExistsFlag

  protected override banner() {
    return `Clearing password for user "${this.args.username}" ...`
  }

  protected override async perform() {
    await this.node.prefetch()
    await users.setPassword(this.client, this.args.username, {password_hash: ''})
  }
}
