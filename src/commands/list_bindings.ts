import {columnArgs, ListCommand} from '../cli/base/list.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import * as bindings from '../client/api/bindings/index.ts'
import {atom} from '../lib/erlang/term.ts'
import type {Binding} from '../model/topology.ts'
import {type Columns, column, fromAtoms, tableColumn} from '../output/columns.ts'

export default class ListBindings extends ListCommand<typeof ListBindings, Binding> {
  static override summary = 'List bindings, including those of the default exchange'
  static override aliases = ['diagnostics:list_bindings']
  static override usage = 'list_bindings [--vhost <vhost>] [--no-table-headers] [<column> ...]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --vhost orders source_name destination_name routing_key',
  ]
  static override section = 'Monitoring, observability and health checks'
  static override access = 'the management tag and access to the virtual host'
  static override args = columnArgs
  static override flags = {...vhost, ...timeout}
  static override printsRowByRow = true
  static override growsWithTopology = true
  static override columns = {
    source_name: column<Binding>(['source'], ({source}) => source),
    source_kind: column<Binding>([], () => atom('exchange')),
    destination_name: column<Binding>(['destination'], ({destination}) => destination),
    destination_kind: column<Binding>(['destination_type'], (binding) => fromAtoms(binding.destination_type)),
    routing_key: column<Binding>(['routing_key'], (binding) => binding.routing_key),
    arguments: tableColumn('arguments'),
  } satisfies Columns<Binding>
  static override interactiveColumns = 'source_name destination_name destination_kind routing_key arguments'.split(' ')
  static override key = ['source', 'destination', 'destination_type', 'routing_key', 'properties_key']

  protected get listing() {
    return {subject: 'bindings', vhost: this.flags.vhost}
  }

  protected override banner() {
    return this.query.isAllVhosts ? super.banner() : `Listing bindings for vhost ${this.flags.vhost}...`
  }

  protected override items(requiredFields: string[], vhost: string | undefined) {
    return bindings.list(this.client, vhost, requiredFields)
  }
}
