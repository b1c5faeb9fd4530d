import {BaseCommand} from '../cli/base/base.js'
import {
  decryptionMessages,
  decryptTerm,
  encryptionFlags,
  passphrase,
  runCipher,
  secretValue,
  validateCipher,
} from '../cli/base/encryption.js'
import {printLocalResult} from '../cli/base/print.js'
import type {EncryptionMethod} from '../cli/flags/ciphers.js'
import {extractCiphertext} from '../cli/flags/ciphers.js'
import {parseLiteralTerm} from '../lib/erlang/parse.js'

const prefix = 'encrypted:'

export default class DecryptConfValue extends BaseCommand<typeof DecryptConfValue> {
  static override summary = 'Decrypt a value from rabbitmq.conf'
  static override description = 'Decrypt an Erlang term that was encrypted with encrypt_conf_value; contacts no broker'
  static override usage =
    'decrypt_conf_value value passphrase [--cipher <cipher>] [--hash <hash>] [--iterations <iterations>]'
  static override examples = ['<%= config.bin %> <%= command.id %> encrypted:... < passphrase.txt']
  static override section = 'Configuration and Environment'
  static override guides = ['configure#configuration-encryption']
  static override args = {
    value: secretValue('Encrypted value, as encrypt_conf_value prints it, with or without double quotes'),
    passphrase,
  }
  static override flags = encryptionFlags
  static override defaultFormatter = 'erlang' as const
  static override effect = 'read' as const
  static override access = 'no broker'

  protected override validate() {
    validateCipher(this.args, this.flags, decryptionMessages)
  }

  protected override banner() {
    return 'Decrypting a rabbitmq.conf string value...'
  }

  protected override async work() {
    await printLocalResult(this, await runCipher(this, this.args, this.flags, decryptionMessages, convert))
  }
}

async function convert(value: string, passphrase: string, method: EncryptionMethod) {
  const text = value.startsWith(prefix) ? value : extractCiphertext(parseLiteralTerm(value))
  return decryptTerm(text.startsWith(prefix) ? text.slice(prefix.length) : text, passphrase, method)
}
