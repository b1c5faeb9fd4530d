import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {decodeTerm, encodeTerm} from '../../lib/erlang/external_term.ts'
import {parseLiteralTerm} from '../../lib/erlang/parse.ts'
import type {Term} from '../../lib/erlang/term.ts'
import {ToolError, UsageError} from '../../lib/errors.ts'
import {readSecrets} from '../../output/prompt.ts'
import {
  assertUsable,
  decrypt,
  defaultEncryptionMethod,
  type EncryptionMethod,
  encrypt,
  isCipher,
  isHash,
} from '../encryption/ciphers.ts'
import {secret} from '../parser/redact_argv.ts'
import {printLocalResult} from '../views/local_result.ts'
import {BaseCommand} from './base.ts'

const encryptionFlags = {
  cipher: Flags.string({
    default: defaultEncryptionMethod.cipher,
    helpValue: '<cipher>',
    summary: `Cipher, see list_ciphers (default: ${defaultEncryptionMethod.cipher})`,
  }),
  hash: Flags.string({
    default: defaultEncryptionMethod.hash,
    helpValue: '<hash>',
    summary: `Key derivation hash, see list_hashes (default: ${defaultEncryptionMethod.hash})`,
  }),
  iterations: Flags.integer({
    default: defaultEncryptionMethod.iterations,
    helpValue: '<iterations>',
    summary: `Key derivation iterations (default: ${defaultEncryptionMethod.iterations})`,
  }),
}

/** Defines the arguments `value` and `passphrase`. @param description the help text of `value` */
export const cipherArgs = (description: string) => ({
  value: secret(Args.string({description})),
  passphrase: secret(Args.string({description: 'Passphrase (default: read from standard input, or prompt)'})),
})

/** rabbitmqctl's error messages for a command that encrypts or decrypts, keyed by the argument or flag that is at fault. */
interface CipherMessages {
  missingValue?: string
  cipher: string
  hash: string
  iterations: string
  /** The message for a value that cannot be encrypted or decrypted. */
  value: string
}

interface CipherOperation {
  messages: CipherMessages
  convert(value: string, passphrase: string, method: EncryptionMethod): Promise<Term>
}

/** Encrypts an Erlang term to Base64. */
export const encryption: CipherOperation = {
  messages: {
    cipher: 'The requested cipher is not supported.',
    hash: 'The requested hash is not supported',
    iterations: 'The requested number of iterations is incorrect',
    value: 'Error during cipher operation',
  },
  convert: async (text, passphrase, method) => encrypt(encodeTerm(parseLiteralTerm(text)), passphrase, method),
}

/** Creates the operation that decrypts a value to an Erlang term. `toBase64` extracts the ciphertext from the input. */
export const createDecryption = (toBase64: (value: string) => string): CipherOperation => ({
  messages: {
    missingValue: 'not enough arguments: Please provide a value to decode and a passphrase',
    cipher: 'The requested cipher is not supported',
    hash: 'The requested hash is not supported',
    iterations: 'The requested number of iterations is incorrect (must be a positive integer)',
    value:
      'Failed to decrypt the value. Things to check: is the passphrase correct? Are the cipher and hash algorithms the same as those used for encryption?',
  },
  convert: async (value, passphrase, method) => decodeTerm(await decrypt(toBase64(value), passphrase, method)),
})

export abstract class CipherCommand extends BaseCommand<typeof CipherCommand> {
  static override section = 'Configuration and Environment'
  static override guides = ['configure#configuration-encryption']
  static override args = cipherArgs(
    'Erlang term, not an expression; if omitted, it is read from standard input or prompted for',
  )
  static override flags = encryptionFlags
  static override defaultFormatter = 'erlang' as const
  static override effect = 'read' as const
  static override access = 'no broker'

  protected abstract readonly operation: CipherOperation

  protected override validate() {
    const {messages} = this.operation
    if (messages.missingValue !== undefined && this.args.value === undefined)
      throw new UsageError(messages.missingValue)
    if (!isCipher(this.flags.cipher)) throw UsageError.badArgument(messages.cipher)
    if (!isHash(this.flags.hash)) throw UsageError.badArgument(messages.hash)
    if (this.flags.iterations <= 0) throw UsageError.badArgument(messages.iterations)
  }

  protected override async work(): Promise<void> {
    await printLocalResult(this, await this.convert())
  }

  /** Encrypts or decrypts the value. Missing arguments are read from standard input. @throws ToolError (69) */
  protected async convert(): Promise<Term> {
    assertUsable(this.flags)
    const provided = [this.args.value, this.args.passphrase].filter((arg) => arg !== undefined)
    const prompts = ['Value to encode: ', 'Passphrase: '].slice(provided.length)
    const entered = prompts.length === 0 ? [] : await readSecrets(this.context, prompts, this.printer.isQuiet)
    if (!entered) throw ToolError.block('not_enough_args', 'unavailable')
    const [value = '', passphrase = ''] = [...provided, ...entered]
    return this.operation.convert(value, passphrase, this.flags).catch((error: Error) => {
      throw new ToolError(this.operation.messages.value, 'unavailable', {layout: 'block', cause: error})
    })
  }
}
