import {BaseCommand} from '../cli/base/base.js'
import {encryption, encryptionArgs, encryptionFlags} from '../cli/encryption/encryption.js'
import {printLocalResult} from '../cli/views/local_result.js'

export default class EncryptConfValue extends BaseCommand<typeof EncryptConfValue> {
  static override summary = 'Encrypt a value for rabbitmq.conf'
  static override description =
    'Encrypt an Erlang term for rabbitmq.conf and print it after `encrypted:`; does not contact a broker'
  static override usage =
    'encrypt_conf_value value passphrase [--cipher <cipher>] [--hash <hash>] [--iterations <iterations>]'
  static override examples = [`<%= config.bin %> <%= command.id %> '"bunny"' < passphrase.txt`]
  static override section = 'Configuration and Environment'
  static override guides = ['configure#configuration-encryption']
  static override args = encryptionArgs
  static override flags = encryptionFlags
  static override defaultFormatter = 'erlang' as const
  static override effect = 'read' as const
  static override access = 'no broker'

  protected override validate() {
    encryption.validate(this.args, this.flags)
  }

  protected override banner() {
    return 'Encrypting value to be used in rabbitmq.conf...'
  }

  protected override async work() {
    const result = await encryption.run(this, this.args, this.flags)
    if (this.flags.formatter === undefined) this.io.log(`encrypted:${result}`)
    else await printLocalResult(this, result)
  }
}
