import * as Flags from '@oclif/core/flags'
import {StatusCommand} from '../cli/base/status.ts'
import * as attempts from '../client/api/auth_attempts.ts'
import {TermMap, termMap} from '../lib/erlang/term.ts'
import {fields, toRow} from '../output/columns.ts'

const counts = ['protocol', 'auth_attempts', 'auth_attempts_failed', 'auth_attempts_succeeded'] as const
const columns = fields<attempts.AuthAttemptCounts>()('remote_address', 'username', ...counts)

export default class ListNodeAuthAttemptStats extends StatusCommand<typeof ListNodeAuthAttemptStats> {
  static override summary = 'Show how many login attempts on the node succeeded and failed'
  static override aliases = ['diagnostics:list_node_auth_attempt_stats']
  static override examples = ['<%= config.bin %> <%= command.id %> --by-source']
  static override guides = ['access-control', 'monitoring']
  static override access = 'the monitoring tag'
  static override flags = {
    'by-source': Flags.boolean({summary: 'List attempts by client address and user name, if the node tracks these'}),
  }
  static override defaultFormatter = 'table' as const

  protected override banner() {
    // rabbitmqctl has this newline too.
    return `Listing authentication\n attempts for node "${this.flags.node}" ...`
  }

  protected override async work() {
    const {node, 'by-source': isBySource} = this.flags
    const all = await attempts.list(this.client, node, isBySource)
    const names = isBySource ? Object.keys(columns) : [...counts]
    const rows = all.map((each) => toRow(columns, names, each))
    if (this.printer.isObjectFormat) {
      const maps = rows.map((row) => new TermMap(row))
      await this.printer.printValue(termMap({result: 'ok', node, attempts: maps}))
    } else if (rows.length > 0) await this.printer.printRows(rows)
    else await this.printer.printValue(`Node ${node} reported no authentication attempt stats`)
  }
}
