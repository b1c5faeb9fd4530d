import {createHash, randomBytes} from 'node:crypto'
import * as Flags from '@oclif/core/flags'
import {BaseCommand} from '../cli/base/base.js'
import {passwordArg} from '../cli/flags/password.js'
import {ToolError, UsageError} from '../lib/errors.js'
import {readPassword} from '../output/prompt.js'

/** The names of the hashing algorithms that rabbitmqctl 4.3.6 accepts. */
const algorithms = new Set(['sha256', 'sha-256', 'sha512', 'sha-512', 'md5'])

export default class HashPassword extends BaseCommand<typeof HashPassword> {
  static override summary = 'Print the salted hash of a password'
  static override description =
    'Print the salted hash of a password in Base64, for add_user --pre-hashed-password and definition files; does not contact a broker'
  static override usage = 'hash_password <cleartext_password> [--hashing-algorithm <algorithm>]'
  static override examples = ['<%= config.bin %> <%= command.id %> --quiet < password.txt']
  static override guides = ['passwords']
  static override args = {
    cleartext_password: passwordArg('Password'),
  }
  static override flags = {
    'hashing-algorithm': Flags.string({
      default: 'sha256',
      helpValue: '<algorithm>',
      summary: 'Hash function: sha256, sha512 or md5',
    }),
  }
  static override effect = 'read' as const

  protected override validate() {
    const {'hashing-algorithm': algorithm} = this.flags
    if (this.args.cleartext_password === '') throw UsageError.badArgument('password cannot be an empty string')
    if (!algorithms.has(algorithm.toLowerCase()))
      throw UsageError.badArgument(`unsupported hashing algorithm: ${algorithm}`)
  }

  protected override banner() {
    const {cleartext_password: password} = this.args
    return password === undefined ? 'Will hash provided password' : `Will hash password ${password}`
  }

  protected override async work() {
    const password =
      this.args.cleartext_password ?? (await readPassword(this.context, 'Password: ', this.printer.isQuiet))
    if (password === undefined) throw ToolError.block('not_enough_args', 'unavailable')
    const salt = randomBytes(4)
    const algorithm = this.flags['hashing-algorithm'].toLowerCase().replace('-', '')
    const hash = createHash(algorithm).update(salt).update(password).digest()
    await this.printer.printValue(Buffer.concat([salt, hash]).toString('base64'))
  }
}
