import {EncryptionCommand, encryptionComplaints, encryptTerm, passphrase, secretValue} from '../cli/base/encryption.js'
import type {Term} from '../lib/erlang/term.js'

export default class EncryptConfValue extends EncryptionCommand<typeof EncryptConfValue> {
  static override summary = 'Encrypt a value for rabbitmq.conf'
  static override description =
    'Encrypt an Erlang term for rabbitmq.conf and print it after `encrypted:`; contacts no broker'
  static override usage =
    'encrypt_conf_value value passphrase [--cipher <cipher>] [--hash <hash>] [--iterations <iterations>]'
  static override examples = [`<%= config.bin %> <%= command.id %> '"bunny"' < passphrase.txt`]
  static override args = {
    value: secretValue('Erlang term, not an expression; if omitted, it is read from standard input or prompted for'),
    passphrase,
  }

  protected override readonly complaints = encryptionComplaints

  protected override banner() {
    return 'Encrypting value to be used in rabbitmq.conf...'
  }

  protected override convert(value: string, passphrase: string) {
    return encryptTerm(value, passphrase, this.flags)
  }

  protected override async printConverted(encrypted: Term) {
    if (this.flags.formatter === undefined) return this.io.log(`encrypted:${encrypted}`)
    await this.printResult(encrypted)
  }
}
