import {EncryptionCommand, encryptionComplaints, encryptTerm, passphrase, secretValue} from '../cli/base/encryption.js'
import {atom, type Term, Tuple} from '../lib/erlang/term.js'

export default class Encode extends EncryptionCommand<typeof Encode> {
  static override summary = 'Encrypt a value for advanced.config'
  static override description = 'Encrypt an Erlang term for advanced.config; contacts no broker'
  static override usage = 'encode value passphrase [--cipher <cipher>] [--hash <hash>] [--iterations <iterations>]'
  static override examples = [`<%= config.bin %> <%= command.id %> '<<"bunny">>' < passphrase.txt`]
  static override args = {
    value: secretValue('Erlang term, not an expression; if omitted, it is read from standard input or prompted for'),
    passphrase,
  }

  protected override readonly complaints = encryptionComplaints

  protected override banner() {
    return 'Encrypting value to be used in advanced.config...'
  }

  protected override convert(value: string, passphrase: string) {
    return encryptTerm(value, passphrase, this.flags)
  }

  protected override async printConverted(encrypted: Term) {
    await this.printResult(new Tuple([atom('encrypted'), encrypted]))
  }
}
