import {columnArgs, ListCommand} from '../cli/base/list.ts'
import {vhostColumns} from '../cli/views/vhosts.ts'
import * as vhosts from '../client/api/vhosts/index.ts'

type Vhost = vhosts.Vhost

export default class ListVhosts extends ListCommand<typeof ListVhosts, Vhost> {
  static override summary = 'List virtual hosts and their properties'
  static override aliases = ['diagnostics:list_vhosts']
  static override usage = 'list_vhosts [--no-table-headers] [<column> ...]'
  static override examples = ['<%= config.bin %> <%= command.id %> name tracing tags']
  static override section = 'Access Control'
  static override guides = ['vhosts', 'access-control']
  static override access = 'the management tag; the monitoring tag to see virtual hosts that the user has no access to'
  static override args = columnArgs
  static override columns = vhostColumns
  static override defaultColumns = ['name']

  protected readonly listing = {subject: 'vhosts'}

  protected override async items(requiredFields: string[]) {
    if (requiredFields.includes('tracing') && !this.isReportPart) {
      await this.node.assertServing('tracing')
      await this.node.noteOwnSetting('tracing')
    }
    return vhosts.list(this.client, requiredFields)
  }

  /** As in rabbitmqctl, a column without a value is left out of both the row and the header. */
  protected override row(names: readonly string[], vhost: Vhost) {
    const row = super.row(names, vhost)
    return this.isOwnFormat ? row : row.filter(([name, value]) => value !== null || !(name in vhostColumns))
  }
}
