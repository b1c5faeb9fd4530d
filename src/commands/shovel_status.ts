import {StatusCommand} from '../cli/base/status.ts'
import {assertComplete, describeCure} from '../cli/lists/all_vhosts.ts'
import {warnOfMissingVhost} from '../cli/lists/empty_list.ts'
import {everyVhostFlag, vhost} from '../cli/parser/flags.ts'
import {toLinkRows, toShovelRecord} from '../cli/views/links.ts'
import {listHiddenVhosts} from '../client/api/session/access.ts'
import * as shovels from '../client/api/shovels.ts'
import {nodeSupports} from '../client/api/versions.ts'
import {assertNotHidden} from '../client/api/vhosts/access.ts'
import {compareBytes} from '../lib/byte_order.ts'
import {ToolError} from '../lib/errors.ts'

export default class ShovelStatus extends StatusCommand<typeof ShovelStatus> {
  static override summary = 'List shovels with their states, sources and destinations'
  static override aliases = ['diagnostics:shovel_status']
  static override usage = 'shovel_status'
  static override examples = ['<%= config.bin %> <%= command.id %> --json']
  static override section = 'Shovel plugin'
  static override guides = ['shovel']
  static override access = 'the monitoring tag and access to the virtual hosts of the shovels'
  static override strict = false
  static override flags = {...vhost, ...everyVhostFlag}
  static override defaultFormatter = 'table' as const

  protected override get extendsVhostFlag() {
    return !this.invocation.tool.isCompatibilityMode
  }

  protected override banner() {
    return `Shovel status on node ${this.flags.node}`
  }

  protected override async work() {
    const {explicitVhost} = this
    const {statuses: all, hiddenVhosts: hidden} = await shovels.listVerbatim(this.client, explicitVhost)
    // Before 3.13.2 rabbitmqctl lists only the shovels of the node itself.
    const isNodeLocal = all.length > 0 && !(await nodeSupports(this.client, 'cliClusterWideShovels'))
    const listed = isNodeLocal ? all.filter(({node}) => node === this.flags.node) : all
    const links = listed.toSorted((a, b) => compareBytes(getSortKey(a), getSortKey(b)))
    if (explicitVhost !== undefined && links.length === 0) await assertNotHidden(this.client, explicitVhost)
    if (hidden.length > 0) await this.#refuseOrDelegate()
    else if (explicitVhost === undefined) hidden.push(...(await listHiddenVhosts(this.client)))
    if (links.length === 0) await warnOfMissingVhost(this, explicitVhost)
    const records = links.map((link) => toShovelRecord(link, this.printer.isPlain ? null : ''))
    await this.printer.printRows(toLinkRows(records, this.printer.formatterName))
    await assertComplete(this.client, hidden)
  }

  async #refuseOrDelegate() {
    if (this.explicitVhost !== undefined)
      throw new ToolError(
        `the user has no permissions in vhost '${this.explicitVhost}', so its shovels are hidden.`,
        'noPermission',
        {denial: 'permission', notes: [await describeCure(this.client, this.explicitVhost)]},
      )
    await this.via.prefer('hides the shovels of virtual hosts in which the user has no permissions')
  }
}

const getSortKey = ({vhost = '', name}: shovels.Shovel) => `${vhost}\0${name}`
