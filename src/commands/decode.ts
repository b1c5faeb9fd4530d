import {decryptionComplaints, decryptTerm, EncryptionCommand, passphrase, secretValue} from '../cli/base/encryption.js'
import {getEncryptedPart} from '../cli/flags/ciphers.js'
import {parseValue} from '../lib/erlang/parse.js'

export default class Decode extends EncryptionCommand<typeof Decode> {
  static override summary = 'Decrypt a value from advanced.config'
  static override description = 'Decrypt an Erlang term that was encrypted with encode; contacts no broker'
  static override usage = 'decode value passphrase [--cipher <cipher>] [--hash <hash>] [--iterations <iterations>]'
  static override examples = [`<%= config.bin %> <%= command.id %> '{encrypted, <<"...">>}' < passphrase.txt`]
  static override args = {
    value: secretValue('Encrypted value, as encode prints it'),
    passphrase,
  }

  protected override readonly complaints = decryptionComplaints

  protected override banner() {
    return 'Decrypting an advanced.config (Erlang term) value...'
  }

  protected override async convert(value: string, passphrase: string) {
    return decryptTerm(getEncryptedPart(parseValue(value)), passphrase, this.flags)
  }
}
