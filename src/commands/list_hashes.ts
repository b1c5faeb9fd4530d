import {BaseCommand} from '../cli/base/base.ts'
import {listUsableHashes} from '../cli/encryption/ciphers.ts'
import {printLocalResult} from '../cli/views/local_result.ts'
import {atoms} from '../lib/erlang/term.ts'

export default class ListHashes extends BaseCommand<typeof ListHashes> {
  static override summary = 'List the hashes that encode and decode support'
  static override description =
    'List the hashes that encode and decode support. They come from Node.js: NODE_OPTIONS=--openssl-legacy-provider adds legacy ones'
  static override aliases = ['diagnostics:list_hashes']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['configure#configuration-encryption']
  static override defaultFormatter = 'erlang' as const
  static override effect = 'read' as const
  static override access = 'no broker'

  protected override banner() {
    return 'Listing supported hash algorithms ...'
  }

  protected override async work() {
    await printLocalResult(this, atoms(listUsableHashes()))
  }
}
