import * as Args from '@oclif/core/args'

import * as users from '../api/users.js'
import {ActionCommand} from '../base_commands/action.js'
import {missingPassword, userErrorTexts} from '../base_commands/error_texts.js'
import {secret} from '../command_line/masking.js'
import {readPassword} from '../command_line/passwords.js'

export default class ChangePassword extends ActionCommand<typeof ChangePassword> {
  static override summary = "Change a user's password"
  static override usage = 'change_password <username> <password>'
  static override examples = ['<%= config.bin %> <%= command.id %> alice < password.txt']
  static override section = 'Users'
  static override guides = ['access-control']
  static override access = 'the administrator tag'
  static override verifyWith = 'authenticate_user'
  static override args = {
    username: Args.string({required: true, description: 'User whose password to change'}),
    password: secret(
      Args.string({description: 'New password; if omitted, it is read from standard input or prompted for'}),
    ),
  }
  static override errorTexts = userErrorTexts

  protected override banner() {
    return `Changing password for user "${this.args.username}" ...`
  }

  protected override async perform() {
    const password = this.args.password ?? (await readPassword('Password: ', this.isQuiet))
    if (password === undefined) throw missingPassword('software')
    await this.prefetchNode()
    await users.setPassword(this.http, this.args.username, {password})
  }
}
