import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {missingPasswordError} from '../cli/errors/error_texts.ts'
import {passwordArg} from '../cli/flags/password.ts'
import * as users from '../client/api/users/index.ts'
import {ToolError} from '../lib/errors.ts'
import {readPassword} from '../output/prompt.ts'

/** The broker's reason is hard-coded, because the API does not say why it rejects credentials. */
const blankPasswordReason =
  'attempted to log in with a blank password, which is prohibited by the internal authN backend. To use TLS/x509 certificate-based authentication, see the rabbitmq_auth_mechanism_ssl plugin and configure the client to use the EXTERNAL authentication mechanism. Alternatively change the password for the user to be non-blank.'

export default class AuthenticateUser extends ActionCommand<typeof AuthenticateUser> {
  static override summary = "Check a user's password"
  static override description = "Check a user's password; fails if the broker rejects it"
  static override usage = 'authenticate_user <username> <password>'
  static override examples = ['<%= config.bin %> <%= command.id %> alice < password.txt']
  static override section = 'Users'
  static override guides = ['access-control']
  static override args = {
    username: Args.string({required: true, description: 'User to authenticate'}),
    password: passwordArg('Password'),
  }
  static override effect = 'read' as const

  protected override banner() {
    return `Authenticating user "${this.args.username}" ...`
  }

  protected override async perform() {
    const {username} = this.args
    const password = this.args.password ?? (await readPassword(this.context, 'Password: ', this.printer.isQuiet))
    if (password === undefined) throw missingPasswordError('software')
    // The CLI tool could not read the password again.
    if (this.args.password === undefined) this.via.fallbackFor = undefined
    if (await users.verifyPassword(this.client, username, password)) return 'Success'
    const reason = password === '' ? blankPasswordReason : '- invalid credentials'
    const text = `Error: failed to authenticate user "${username}"\nuser '${username}' ${reason}`
    throw ToolError.block(text, 'dataError')
  }
}
