import * as Flags from '@oclif/core/flags'
import {StatusCommand} from '../cli/base/status.ts'
import {assertComplete} from '../cli/lists/all_vhosts.ts'
import {warnOfMissingVhost} from '../cli/lists/empty_list.ts'
import {everyVhostFlag, vhost} from '../cli/parser/flags.ts'
import {toFederationLinkRecord, toLinkRows} from '../cli/views/links.ts'
import * as federation from '../client/api/federation.ts'
import {listInVhostOrAll} from '../client/api/lookup.ts'
import {listHiddenVhosts} from '../client/api/session/access.ts'
import {assertNotHidden} from '../client/api/vhosts/access.ts'
import {compareBytes} from '../lib/byte_order.ts'

export default class FederationStatus extends StatusCommand<typeof FederationStatus> {
  static override summary = 'List the federation links of a node'
  static override aliases = ['diagnostics:federation_status']
  static override usage = 'federation_status [--only-down]'
  static override examples = ['<%= config.bin %> <%= command.id %> --only-down --json']
  static override section = 'Federation plugin'
  static override guides = ['federation']
  static override limitation = 'an error of more than one word is shown as text, not as an Erlang term'
  static override access = 'the monitoring tag and access to the virtual hosts of the links'
  static override strict = false
  static override flags = {
    ...vhost,
    ...everyVhostFlag,
    'only-down': Flags.boolean({summary: 'List only links that are down'}),
  }
  static override defaultFormatter = 'erlang' as const

  get #subject() {
    const {node, 'only-down': onlyDown} = this.flags
    return `federation links ${onlyDown ? 'which are down ' : ''}on node ${node}`
  }

  protected override get extendsVhostFlag() {
    return !this.invocation.tool.isCompatibilityMode
  }

  protected override banner() {
    return `Listing ${this.#subject}...`
  }

  protected override emptyText() {
    return `No ${this.#subject}.`
  }

  protected override async work() {
    const {explicitVhost} = this
    const scope = this.flags['only-down'] ? 'down' : 'all'
    const all = await listInVhostOrAll(explicitVhost, (name) => federation.list(this.client, scope, name))
    const links = all
      .filter(({node, vhost}) => node === this.flags.node && (explicitVhost === undefined || vhost === explicitVhost))
      .sort((a, b) => compareBytes(getSortKey(a), getSortKey(b)))
    if (explicitVhost !== undefined && links.length === 0) await assertNotHidden(this.client, explicitVhost)
    if (links.length === 0) await warnOfMissingVhost(this, explicitVhost)
    if (this.io.stdout.isInteractive) this.printer.defaultFormatter = 'aligned'
    const records = links.map((link) => toFederationLinkRecord(link, this.printer.isPlain ? null : ''))
    await this.printer.printRows(toLinkRows(records, this.printer.formatterName))
    if (explicitVhost === undefined) await assertComplete(this.client, await listHiddenVhosts(this.client))
  }
}

const getSortKey = ({vhost, type, queue, exchange, upstream, id}: federation.FederationLink) =>
  [vhost, type, queue ?? exchange, upstream, id].join('\0')
