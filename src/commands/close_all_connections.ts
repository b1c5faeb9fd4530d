import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ActionCommand} from '../cli/base/action.ts'
import {prepareCloseReason} from '../cli/flags/close_reason.ts'
import {assertNoHiddenClient} from '../cli/lists/hidden_clients.ts'
import {vhost} from '../cli/parser/flags.ts'
import * as connections from '../client/api/connections/index.ts'
import * as session from '../client/api/session/index.ts'
import {pluralize} from '../lib/text.ts'

export default class CloseAllConnections extends ActionCommand<typeof CloseAllConnections> {
  static override summary = 'Close all connections in a virtual host or to a node'
  static override usage =
    'close_all_connections [--vhost <vhost> --limit <limit>] [-n <node> --global] [--per-connection-delay <delay>] <explanation>'
  static override examples = [
    `<%= config.bin %> <%= command.id %> --vhost orders --limit 10 --per-connection-delay 500 'rebalancing'`,
  ]
  static override section = 'Operations'
  static override guides = ['connections']
  static override limitation =
    'each connection takes a request; users without the administrator tag can close only their own'
  static override access = "the management tag; the administrator tag to close other users' connections"
  static override verifyWith = 'list_connections'
  static override args = {explanation: Args.string({required: true, description: 'Reason to send to the clients'})}
  static override flags = {
    ...vhost,
    global: Flags.boolean({summary: 'Close all connections to the node, in every virtual host'}),
    'per-connection-delay': Flags.integer({
      default: 0,
      helpValue: '<milliseconds>',
      summary: 'Delay between closing connections',
    }),
    limit: Flags.integer({
      default: 0,
      min: 0,
      helpValue: '<number>',
      summary: 'Close at most this many connections in the virtual host; 0 means no limit',
    }),
  }

  protected override async prepare() {
    await super.prepare()
    if (this.flags.global) this.flags.node = await this.node.getName()
  }

  protected override banner() {
    const {global, node, vhost, limit} = this.flags
    if (global)
      return `Closing all connections to node ${node} (across all vhosts), reason: ${this.args.explanation}...`
    return `Closing ${limit || 'all'} connections in vhost ${vhost}, reason: ${this.args.explanation}...`
  }

  protected override async perform() {
    const {global, node = '', vhost, limit} = this.flags
    const names = await connections.listOpen(this.client, global ? {node} : {vhost})
    const selected = global || limit === 0 ? names : names.slice(0, limit)
    const reason = await prepareCloseReason(this.client, this.args.explanation)
    await connections.closeAll(this.client, selected, reason, this.flags['per-connection-delay'])
    if (global || limit === 0 || selected.length < limit) await this.#reportOtherUsers(selected.length)
    return this.node.wrapResult(`Closed ${selected.length} connections`)
  }

  /** @throws ToolError (3) if the user cannot list connections that are known to stay open */
  async #reportOtherUsers(closedCount: number): Promise<void> {
    // A failed request must not fail the command of an administrator after the connections were closed.
    const user = await session.whoami(this.client).catch(() => undefined)
    if (!user || session.canMonitor(user)) return
    const {global, node, vhost} = this.flags
    const scope = global ? {vhost: undefined, node} : {vhost}
    const outcome = `closed ${pluralize(closedCount, 'connection')}, but others stay open`
    await assertNoHiddenClient(this.client, {kind: 'connection', ...scope}, outcome, 'Use an administrator.')
    this.io.warn(`Note: user '${user.name}' can close only its own connections; all others stay open.`)
  }
}
