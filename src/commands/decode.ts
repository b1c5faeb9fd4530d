import {CipherCommand, cipherArgs, createDecryption} from '../cli/base/cipher.ts'
import {extractCiphertext} from '../cli/encryption/ciphers.ts'
import {parseLiteralTerm} from '../lib/erlang/parse.ts'

export default class Decode extends CipherCommand {
  static override summary = 'Decrypt a value from advanced.config'
  static override description = 'Decrypt an Erlang term that was encrypted with encode; does not contact a broker'
  static override usage = 'decode value passphrase [--cipher <cipher>] [--hash <hash>] [--iterations <iterations>]'
  static override examples = [`<%= config.bin %> <%= command.id %> '{encrypted, <<"...">>}' < passphrase.txt`]
  static override args = cipherArgs('Encrypted value, as encode prints it')

  protected readonly operation = createDecryption((value) => extractCiphertext(parseLiteralTerm(value)))

  protected override banner() {
    return 'Decrypting an advanced.config (Erlang term) value...'
  }
}
