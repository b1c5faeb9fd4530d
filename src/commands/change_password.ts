import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {missingPasswordError, userErrorTexts} from '../cli/errors/error_texts.ts'
import {passwordArg} from '../cli/flags/password.ts'
import * as users from '../client/api/users/index.ts'
import {readPassword} from '../output/prompt.ts'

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
    password: passwordArg('New password'),
  }
  static override errorTexts = userErrorTexts

  protected override banner() {
    return `Changing password for user "${this.args.username}" ...`
  }

  protected override async perform() {
    const password = this.args.password ?? (await readPassword(this.context, 'Password: ', this.printer.isQuiet))
    if (password === undefined) throw missingPasswordError('software')
    await this.node.prefetch()
    await users.setPassword(this.client, this.args.username, {password})
  }
}
