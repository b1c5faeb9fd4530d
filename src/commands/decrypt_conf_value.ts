import {CipherCommand, cipherArgs, createDecryption} from '../cli/base/cipher.ts'
import {extractCiphertext} from '../cli/encryption/ciphers.ts'
import {parseLiteralTerm} from '../lib/erlang/parse.ts'

const prefix = 'encrypted:'

export default class DecryptConfValue extends CipherCommand {
  static override summary = 'Decrypt a value from rabbitmq.conf'
  static override description =
    'Decrypt an Erlang term that was encrypted with encrypt_conf_value; does not contact a broker'
  static override usage =
    'decrypt_conf_value value passphrase [--cipher <cipher>] [--hash <hash>] [--iterations <iterations>]'
  static override examples = ['<%= config.bin %> <%= command.id %> encrypted:... < passphrase.txt']
  static override args = cipherArgs('Encrypted value, as encrypt_conf_value prints it, with or without double quotes')

  protected readonly operation = createDecryption((value) => {
    const text = value.startsWith(prefix) ? value : extractCiphertext(parseLiteralTerm(value))
    return text.startsWith(prefix) ? text.slice(prefix.length) : text
  })

  protected override banner() {
    return 'Decrypting a rabbitmq.conf string value...'
  }
}
