import {columnArgs, ListCommand} from '../cli/base/list.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import {exchangeColumns} from '../cli/views/exchanges.ts'
import * as exchanges from '../client/api/exchanges/index.ts'
import type {Exchange} from '../model/topology.ts'

export default class ListExchanges extends ListCommand<typeof ListExchanges, Exchange> {
  static override summary = 'List exchanges and their properties'
  static override aliases = ['diagnostics:list_exchanges']
  static override usage = 'list_exchanges [--vhost <vhost>] [--no-table-headers] [<column> ...]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders name type arguments']
  static override section = 'Monitoring, observability and health checks'
  static override access = 'the management tag and access to the virtual host'
  static override args = columnArgs
  static override flags = {...vhost, ...timeout}
  static override printsRowByRow = true
  static override growsWithTopology = true
  static override columns = exchangeColumns
  static override defaultColumns = ['name', 'type']

  protected get listing() {
    return {subject: 'exchanges', vhost: this.flags.vhost}
  }

  protected override items(requiredFields: string[], vhost: string | undefined) {
    return exchanges.list(this.client, vhost, requiredFields)
  }
}
