import {CipherCommand, encryption} from '../cli/base/cipher.ts'
import {printLocalResult} from '../cli/views/local_result.ts'

export default class EncryptConfValue extends CipherCommand {
  static override summary = 'Encrypt a value for rabbitmq.conf'
  static override description =
    'Encrypt an Erlang term for rabbitmq.conf and print it after `encrypted:`; does not contact a broker'
  static override usage =
    'encrypt_conf_value value passphrase [--cipher <cipher>] [--hash <hash>] [--iterations <iterations>]'
  static override examples = [`<%= config.bin %> <%= command.id %> '"bunny"' < passphrase.txt`]

  protected readonly operation = encryption

  protected override banner() {
    return 'Encrypting value to be used in rabbitmq.conf...'
  }

  protected override async work() {
    const result = await this.convert()
    if (this.flags.formatter === undefined) this.io.log(`encrypted:${result}`)
    else await printLocalResult(this, result)
  }
}
