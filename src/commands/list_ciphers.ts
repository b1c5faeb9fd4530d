import {LocalCommand} from '../cli/base/local.js'
import {listUsableCiphers} from '../cli/flags/ciphers.js'
import {atoms} from '../lib/erlang/term.js'
import type {FormatterName} from '../output/formatters/index.js'

export default class ListCiphers extends LocalCommand<typeof ListCiphers> {
  static override summary = 'List the ciphers that encode and decode support'
  static override description =
    'List the ciphers that encode and decode support. They come from Node.js: NODE_OPTIONS=--openssl-legacy-provider adds legacy ones'
  static override aliases = ['diagnostics:list_ciphers']
  static override examples = ['<%= config.bin %> <%= command.id %>']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['configure#configuration-encryption']
  static override defaultFormatter: FormatterName = 'erlang'

  protected override banner() {
    return 'Listing supported ciphers ...'
  }

  protected override async work() {
    await this.printResult(atoms(listUsableCiphers()))
  }
}
