import {CipherCommand, encryption} from '../cli/base/cipher.ts'
import {printLocalResult} from '../cli/views/local_result.ts'
import {atom, Tuple, termMap} from '../lib/erlang/term.ts'

export default class Encode extends CipherCommand {
  static override summary = 'Encrypt a value for advanced.config'
  static override description = 'Encrypt an Erlang term for advanced.config; does not contact a broker'
  static override usage = 'encode value passphrase [--cipher <cipher>] [--hash <hash>] [--iterations <iterations>]'
  static override examples = [`<%= config.bin %> <%= command.id %> '<<"bunny">>' < passphrase.txt`]

  protected readonly operation = encryption

  protected override banner() {
    return 'Encrypting value to be used in advanced.config...'
  }

  protected override async work() {
    const result = await this.convert()
    const value = this.printer.isPlain ? termMap({encrypted: result}) : new Tuple([atom('encrypted'), result])
    await printLocalResult(this, value)
  }
}
