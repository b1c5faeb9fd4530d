import {BaseCommand} from '../cli/base/base.js'
import {extractCiphertext} from '../cli/encryption/ciphers.js'
import {cipherArgs, createDecryption, encryptionFlags} from '../cli/encryption/encryption.js'
import {printLocalResult} from '../cli/views/local_result.js'
import {parseLiteralTerm} from '../lib/erlang/parse.js'

const decryption = createDecryption((value) => extractCiphertext(parseLiteralTerm(value)))

export default class Decode extends BaseCommand<typeof Decode> {
  static override summary = 'Decrypt a value from advanced.config'
  static override description = 'Decrypt an Erlang term that was encrypted with encode; does not contact a broker'
  static override usage = 'decode value passphrase [--cipher <cipher>] [--hash <hash>] [--iterations <iterations>]'
  static override examples = [`<%= config.bin %> <%= command.id %> '{encrypted, <<"...">>}' < passphrase.txt`]
  static override section = 'Configuration and Environment'
  static override guides = ['configure#configuration-encryption']
  static override args = cipherArgs('Encrypted value, as encode prints it')
  static override flags = encryptionFlags
  static override defaultFormatter = 'erlang' as const
  static override effect = 'read' as const
  static override access = 'no broker'

  protected override validate() {
    decryption.validate(this.args, this.flags)
  }

  protected override banner() {
    return 'Decrypting an advanced.config (Erlang term) value...'
  }

  protected override async work() {
    await printLocalResult(this, await decryption.run(this, this.args, this.flags))
  }
}
