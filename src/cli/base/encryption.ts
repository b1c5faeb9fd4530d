import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {decodeTerm, encodeTerm} from '../../lib/erlang/external_term.js'
import {parseLiteralTerm} from '../../lib/erlang/parse.js'
import type {Term} from '../../lib/erlang/term.js'
import {ToolError, UsageError} from '../../lib/errors.js'
import {readSecrets} from '../../output/prompt.js'
import {
  assertUsable,
  decrypt,
  defaultEncryptionMethod,
  type EncryptionMethod,
  encrypt,
  isCipher,
  isHash,
} from '../flags/ciphers.js'
import {secret} from '../parser/redact_argv.js'
import type {Printer} from './print.js'

export const encryptionFlags = {
  cipher: Flags.string({
    default: defaultEncryptionMethod.cipher,
    helpValue: '<cipher>',
    summary: `Cipher, see list_ciphers (default: ${defaultEncryptionMethod.cipher})`,
  }),
  hash: Flags.string({
    default: defaultEncryptionMethod.hash,
    helpValue: '<hash>',
    summary: `Hash that turns the passphrase into a key, see list_hashes (default: ${defaultEncryptionMethod.hash})`,
  }),
  iterations: Flags.integer({
    default: defaultEncryptionMethod.iterations,
    helpValue: '<iterations>',
    summary: `How often to hash the passphrase (default: ${defaultEncryptionMethod.iterations})`,
  }),
}

export const passphrase = secret(
  Args.string({description: 'Passphrase (default: read from standard input, or ask at a terminal)'}),
)

export const secretValue = (description: string) => secret(Args.string({description}))

/** rabbitmqctl's messages for invalid arguments. */
interface CipherMessages {
  missingValue?: string
  cipher: string
  hash: string
  iterations: string
  /** For a value that cannot be encrypted or decrypted. */
  value: string
}

export const encryptionMessages: CipherMessages = {
  cipher: 'The requested cipher is not supported.',
  hash: 'The requested hash is not supported',
  iterations: 'The requested number of iterations is incorrect',
  value: 'Error during cipher operation',
}

export const decryptionMessages: CipherMessages = {
  missingValue: 'not enough arguments: Please provide a value to decode and a passphrase',
  cipher: 'The requested cipher is not supported',
  hash: 'The requested hash is not supported',
  iterations: 'The requested number of iterations is incorrect (must be a positive integer)',
  value:
    'Failed to decrypt the value. Things to check: is the passphrase correct? Are the cipher and hash algorithms the same as those used for encryption?',
}

/** @param text an Erlang term. @returns Base64 */
export const encryptTerm = async (text: string, passphrase: string, method: EncryptionMethod): Promise<string> =>
  encrypt(encodeTerm(parseLiteralTerm(text)), passphrase, method)

export const decryptTerm = async (base64: string, passphrase: string, method: EncryptionMethod): Promise<Term> =>
  decodeTerm(await decrypt(base64, passphrase, method))

interface CipherArgs {
  value?: string | undefined
  passphrase?: string | undefined
}

/** @throws UsageError for a missing value, and for an unsupported cipher, hash or number of iterations */
export function validateCipher({value}: CipherArgs, method: EncryptionMethod, messages: CipherMessages): void {
  if (messages.missingValue !== undefined && value === undefined) throw new UsageError(messages.missingValue)
  if (!isCipher(method.cipher)) throw UsageError.badArgument(messages.cipher)
  if (!isHash(method.hash)) throw UsageError.badArgument(messages.hash)
  if (method.iterations <= 0) throw UsageError.badArgument(messages.iterations)
}

/** Encrypts or decrypts the value. */
type Convert = (value: string, passphrase: string, method: EncryptionMethod) => Promise<Term>

/** Encrypts or decrypts a value. Missing arguments are read from standard input. @throws ToolError (69) */
export async function runCipher(
  {context, isQuiet}: Printer,
  args: CipherArgs,
  method: EncryptionMethod,
  messages: CipherMessages,
  convert: Convert,
): Promise<Term> {
  assertUsable(method)
  const provided = [args.value, args.passphrase].filter((arg) => arg !== undefined)
  const prompts = ['Value to encode: ', 'Passphrase: '].slice(provided.length)
  const entered = prompts.length === 0 ? [] : await readSecrets(context, prompts, isQuiet)
  if (!entered) throw ToolError.block('not_enough_args', 'unavailable')
  const [value = '', passphrase = ''] = [...provided, ...entered]
  return convert(value, passphrase, method).catch((error: Error) => {
    throw new ToolError(messages.value, 'unavailable', {layout: 'block', cause: error})
  })
}
