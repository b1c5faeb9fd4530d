import * as Flags from '@oclif/core/flags'
import {BaseCommand} from '../cli/base/base.ts'
import {passwordArg} from '../cli/flags/password.ts'
import {ToolError, UsageError} from '../lib/errors.ts'
import {hashAlgorithms, hashPassword} from '../model/password_hashes.ts'
import {readPassword} from '../output/prompt.ts'

/** Accepts the spellings of rabbitmqctl, such as `SHA-256` and `pbkdf2-sha256`. */
function parseAlgorithm(name: string) {
  const suffix = name.toLowerCase().replace(/^sha-/, 'sha').replace('-', '_')
  const algorithm = hashAlgorithms.get(`rabbit_password_hashing_${suffix}`)
  if (!algorithm) throw UsageError.badArgument(`unsupported hashing algorithm: ${name}`)
  return algorithm
}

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
      summary: 'Hash function: sha256, sha512, md5 or, for RabbitMQ 4.4 and later, pbkdf2_sha256',
    }),
  }
  static override effect = 'read' as const

  protected override validate() {
    if (this.args.cleartext_password === '') throw UsageError.badArgument('password cannot be an empty string')
    parseAlgorithm(this.flags['hashing-algorithm'])
  }

  protected override banner() {
    return 'Will hash the provided password ...'
  }

  protected override async work() {
    const password =
      this.args.cleartext_password ?? (await readPassword(this.context, 'Password: ', this.printer.isQuiet))
    if (password === undefined) throw ToolError.block('not_enough_args', 'unavailable')
    await this.printer.printValue(hashPassword(password, parseAlgorithm(this.flags['hashing-algorithm'])))
  }
}
