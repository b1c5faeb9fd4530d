import * as Flags from '@oclif/core/flags'
import {ListCommand} from '../cli/base/list.ts'
import {vhost} from '../cli/parser/flags.ts'
import {stringifiedColumn} from '../cli/views/stringified.ts'
import * as limits from '../client/api/limits.ts'
import {propertyList} from '../lib/erlang/term.ts'
import {stringify} from '../lib/json.ts'
import {fields} from '../output/columns.ts'

export default class ListVhostLimits extends ListCommand<typeof ListVhostLimits, limits.VhostLimits> {
  static override summary = 'Print the limits of one virtual host, or list those of all virtual hosts'
  static override aliases = ['diagnostics:list_vhost_limits']
  static override usage = 'list_vhost_limits [--vhost <vhost>] [--global] [--no-table-headers]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --vhost orders',
    '<%= config.bin %> <%= command.id %> --global',
  ]
  static override section = 'Virtual hosts'
  static override guides = ['vhosts']
  static override access = 'the management tag and access to the virtual host'
  static override flags = {...vhost, global: Flags.boolean({summary: 'List the limits of all virtual hosts'})}
  static override columns = {...fields<limits.VhostLimits>()('vhost'), limits: stringifiedColumn('limits')}
  static override key = 'vhost'

  protected get listing() {
    return this.flags.global
      ? {subject: 'limits for all vhosts', emptySubject: 'limits for any vhost'}
      : {subject: 'limits', vhost: `"${this.flags.vhost}"`}
  }

  protected override async work() {
    if (this.flags.global || this.query.isAllVhosts) return super.work()
    const vhostLimits = await limits.getForVhost(this.client, this.flags.vhost)
    if (this.printer.isPlain)
      return this.printer.printValue(await this.node.wrapResult(propertyList(vhostLimits ?? {})))
    await this.printer.printValue(vhostLimits ? await this.node.wrapResult(stringify(vhostLimits)) : [])
  }

  protected override async items(_fields: string[], vhost: string | undefined) {
    const all = await limits.listForVhosts(this.client)
    return this.query.isAllVhosts && vhost !== undefined ? all.filter((item) => item.vhost === vhost) : all
  }
}
