import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ActionCommand} from '../cli/base/action.ts'
import {type ErrorTexts, missingPasswordError} from '../cli/errors/error_texts.ts'
import {passwordArg} from '../cli/flags/password.ts'
import {extensionFlags} from '../cli/parser/flags.ts'
import * as users from '../client/api/users/index.ts'
import {UserExists} from '../client/broker_errors.ts'
import {termMap} from '../lib/erlang/term.ts'
import {ToolError, UsageError} from '../lib/errors.ts'
import {isBase64, readPassword} from '../output/prompt.ts'

const formatHint = (tool: string) =>
  `Done. Don't forget to grant the user permissions to some virtual hosts! See '${tool} help set_permissions' to learn more.`
const invalidHashMessage = 'Could not Base64 decode provided password hash value'

export default class AddUser extends ActionCommand<typeof AddUser> {
  static override summary = 'Create a user'
  static override description =
    'Create a user; fails if the user exists. A new user has no permissions until you run set_permissions'
  static override usage = 'add_user <username> [<password>] [<password_hash> --pre-hashed-password]'
  static override examples = ['<%= config.bin %> <%= command.id %> alice < password.txt']
  static override section = 'Users'
  static override guides = ['access-control', 'passwords']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_users'
  static override args = {
    username: Args.string({required: true, description: 'Name of the user'}),
    password: passwordArg('Password or its hash'),
  }
  static override flags = {
    'pre-hashed-password': Flags.boolean({
      summary: 'The password is a Base64 hash from hash_password, in the algorithm that the broker is configured with',
    }),
    ...extensionFlags({
      'if-not-exists': Flags.boolean({summary: 'Succeed if the user exists, and keep its password and tags'}),
    }),
  }
  static override errorTexts: ErrorTexts = {
    UserExists: (username) => ({
      text: `User "${username}" already exists`,
      exit: 'software',
      json: `User ${username} already exists`,
    }),
  }

  protected override validate() {
    const {username, password} = this.args
    if (password === undefined) return
    if (username === '') throw UsageError.badArgument('user cannot be an empty string')
    if (this.flags['pre-hashed-password'] && !isBase64(password)) throw UsageError.badArgument(invalidHashMessage)
  }

  protected override banner() {
    return `Adding user "${this.args.username}" ...`
  }

  protected override async work() {
    await super.work().catch((error) => {
      if (!(error instanceof UserExists && this.flags['if-not-exists'])) throw error
      return this.printer.printSkipped('the user exists, and its password was not changed')
    })
  }

  protected override async perform() {
    const {username} = this.args
    // There is no point in prompting for a password that is not used.
    const mayAvoidPrompt = this.flags['if-not-exists'] && this.args.password === undefined && this.io.canPrompt
    if (mayAvoidPrompt && (await users.exists(this.client, username))) throw new UserExists(username)
    await users.create(this.client, username, await this.#password())
    const hint = formatHint(this.io.stdout.isInteractive ? 'rmqctl' : 'rabbitmqctl')
    if (this.printer.isObjectFormat)
      return termMap({message: hint, node: await this.node.getNameForResult(), status: 'ok'})
    return this.printer.isQuiet ? undefined : hint
  }

  async #password(): Promise<users.Password> {
    const isHashed = this.flags['pre-hashed-password']
    const prompt = isHashed ? 'Hashed and salted password: ' : 'Password: '
    const password = this.args.password ?? (await readPassword(this.context, prompt, this.printer.isQuiet))
    if (password === undefined) throw missingPasswordError('dataError')
    if (!isHashed) return {password}
    if (!isBase64(password)) throw ToolError.block(invalidHashMessage, 'dataError')
    return {password_hash: password}
  }
}
