import * as Args from '@oclif/core/args'
import type {Command} from '@oclif/core/command'
import * as Flags from '@oclif/core/flags'
import type {InferredArgs} from '@oclif/core/interfaces'
import {decodeTerm, encodeTerm} from '../../lib/erlang/external_term.js'
import {parseValue} from '../../lib/erlang/parse.js'
import type {Term} from '../../lib/erlang/term.js'
import {ToolError, UsageError} from '../../lib/errors.js'
import type {FormatterName} from '../../output/formatters/index.js'
import {readSecrets} from '../../output/prompt.js'
import {decrypt, defaults, encrypt, expectUsable, isCipher, isHash, type Method} from '../flags/ciphers.js'
import {secret} from '../parser/masking.js'
import type {CommandFlags} from './base.js'
import {LocalCommand} from './local.js'

export const encryptionFlags = {
  cipher: Flags.string({
    default: defaults.cipher,
    helpValue: '<cipher>',
    summary: `Cipher, see list_ciphers (default: ${defaults.cipher})`,
  }),
  hash: Flags.string({
    default: defaults.hash,
    helpValue: '<hash>',
    summary: `Hash that turns the passphrase into a key, see list_hashes (default: ${defaults.hash})`,
  }),
  iterations: Flags.integer({
    default: defaults.iterations,
    helpValue: '<iterations>',
    summary: `How often to hash the passphrase (default: ${defaults.iterations})`,
  }),
}

export const passphrase = secret(
  Args.string({description: 'Passphrase (default: read from standard input, or ask at a terminal)'}),
)

export const secretValue = (description: string) => secret(Args.string({description}))

/** The original's sentences about arguments that it refuses. */
interface Complaints {
  missingValue?: string
  cipher: string
  hash: string
  iterations: string
  /** For a value that cannot be encrypted or decrypted. */
  value: string
}

export const encryptionComplaints: Complaints = {
  cipher: 'The requested cipher is not supported.',
  hash: 'The requested hash is not supported',
  iterations: 'The requested number of iterations is incorrect',
  value: 'Error during cipher operation',
}

export const decryptionComplaints: Complaints = {
  missingValue: 'not enough arguments: Please provide a value to decode and a passphrase',
  cipher: 'The requested cipher is not supported',
  hash: 'The requested hash is not supported',
  iterations: 'The requested number of iterations is incorrect (must be a positive integer)',
  value:
    'Failed to decrypt the value. Things to check: is the passphrase correct? Are the cipher and hash algorithms the same as those used for encryption?',
}

/** @param text an Erlang term. @returns Base64 */
export const encryptTerm = async (text: string, passphrase: string, method: Method): Promise<string> =>
  encrypt(encodeTerm(parseValue(text)), passphrase, method)

export const decryptTerm = async (base64: string, passphrase: string, method: Method): Promise<Term> =>
  decodeTerm(await decrypt(base64, passphrase, method))

/** A command that encrypts or decrypts one value of a configuration file. */
export abstract class EncryptionCommand<T extends typeof Command> extends LocalCommand<T> {
  static override section = 'Configuration and Environment'
  static override guides = ['configure#configuration-encryption']
  static override flags = encryptionFlags
  static override defaultFormatter: FormatterName = 'erlang'

  declare protected flags: CommandFlags<T> & Method
  declare protected args: InferredArgs<T['args']> & {value?: string; passphrase?: string}

  protected abstract readonly complaints: Complaints

  protected override validate() {
    const {cipher, hash, iterations} = this.flags
    const {complaints} = this
    if (complaints.missingValue !== undefined && this.args.value === undefined)
      throw new UsageError(complaints.missingValue)
    if (!isCipher(cipher)) throw UsageError.badArgument(complaints.cipher)
    if (!isHash(hash)) throw UsageError.badArgument(complaints.hash)
    if (iterations <= 0) throw UsageError.badArgument(complaints.iterations)
  }

  protected override async work() {
    expectUsable(this.flags)
    const given = [this.args.value, this.args.passphrase].filter((word) => word !== undefined)
    const missing = ['Value to encode: ', 'Passphrase: '].slice(given.length)
    const read = missing.length === 0 ? [] : await readSecrets(this.context, missing, this.isQuiet)
    if (!read) throw new ToolError('not_enough_args', 'unavailable', {layout: 'block'})
    const [value = '', passphrase = ''] = [...given, ...read]
    const result = await this.convert(value, passphrase).catch((error: Error) => {
      throw new ToolError(this.complaints.value, 'unavailable', {layout: 'block', cause: error})
    })
    await this.printConverted(result)
  }

  /** Encrypts or decrypts the value. */
  protected abstract convert(value: string, passphrase: string): Promise<Term>

  protected async printConverted(result: Term): Promise<void> {
    await this.printResult(result)
  }
}
