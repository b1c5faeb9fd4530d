import {decryptionComplaints, decryptTerm, EncryptionCommand, passphrase, secretValue} from '../cli/base/encryption.js'
import {getEncryptedPart} from '../cli/flags/ciphers.js'
import {parseValue} from '../lib/erlang/parse.js'

const prefix = 'encrypted:'

export default class DecryptConfValue extends EncryptionCommand<typeof DecryptConfValue> {
  static override summary = 'Decrypt a value from rabbitmq.conf'
  static override description = 'Decrypt an Erlang term that was encrypted with encrypt_conf_value; contacts no broker'
  static override usage =
    'decrypt_conf_value value passphrase [--cipher <cipher>] [--hash <hash>] [--iterations <iterations>]'
  static override examples = ['<%= config.bin %> <%= command.id %> encrypted:... < passphrase.txt']
  static override args = {
    value: secretValue('Encrypted value, as encrypt_conf_value prints it, with or without double quotes'),
    passphrase,
  }

  protected override readonly complaints = decryptionComplaints

  protected override banner() {
    return 'Decrypting a rabbitmq.conf string value...'
  }

  protected override async convert(value: string, passphrase: string) {
    const text = value.startsWith(prefix) ? value : getEncryptedPart(parseValue(value))
    const base64 = text.startsWith(prefix) ? text.slice(prefix.length) : text
    return decryptTerm(base64, passphrase, this.flags)
  }
}
