import {columnArgs, ListCommand} from '../cli/base/list.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import {withClientNames} from '../client/api/connections/index.ts'
import type {Consumer} from '../client/api/consumers.ts'
import * as consumers from '../client/api/consumers.ts'
import {awaitConsumers} from '../client/api/new_consumers.ts'
import {type Columns, column, extension, fields, fromAtoms, paths, pidColumn, tableColumn} from '../output/columns.ts'

/** The columns, in the same order as in rabbitmqctl. */
const consumerColumns = {
  queue_name: column<Consumer>(['queue.name'], ({queue}) => queue.name),
  channel_pid: pidColumn<Consumer>(['channel_details.node'], ({channel_details: channel}) => channel.node),
  ...fields<Consumer>()('consumer_tag', 'ack_required', 'prefetch_count', 'active'),
  ...fields<Consumer>(fromAtoms)('activity_status'),
  arguments: tableColumn('arguments'),
  ...extension(fields<Consumer>()('exclusive')),
  ...extension(paths('channel_details.name', 'channel_details.connection_name', 'channel_details.user')),
  // The client side of the connection name, such as `10.0.0.5:50123`.
  ...extension({
    client_address: column<Consumer>(
      ['channel_details.connection_name'],
      ({channel_details: {connection_name: name}}) => name?.split(' -> ', 1)[0] ?? null,
    ),
  }),
  ...extension(fields<Consumer>()('user_provided_name')),
} satisfies Columns<Consumer>

export default class ListConsumers extends ListCommand<typeof ListConsumers, Consumer> {
  static override summary = 'List consumers and their properties'
  static override aliases = ['diagnostics:list_consumers']
  static override usage = 'list_consumers [--vhost <vhost>] [--no-table-headers] [<column> ...]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders queue_name consumer_tag active']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['consumers']
  static override limitation =
    'a pid has only its node, and a new consumer appears late if its user was already connected'
  static override access = 'the management tag and access to the virtual host'
  static override args = columnArgs
  static override flags = {...vhost, ...timeout}
  static override printsRowByRow = true
  static override growsWithTopology = true
  static override columns = consumerColumns
  static override defaultColumns =
    'queue_name channel_pid consumer_tag ack_required prefetch_count active arguments'.split(' ')
  static override interactiveColumns = 'queue_name consumer_tag active client_address user_provided_name'.split(' ')
  static override key = ['queue.name', 'consumer_tag', 'channel_details.name']
  static override displayKey = ['queue.name', 'user_provided_name']

  protected get listing() {
    return {subject: 'consumers', vhost: this.flags.vhost}
  }

  protected override banner() {
    return this.query.isAllVhosts ? super.banner() : `Listing consumers in vhost ${this.flags.vhost} ...`
  }

  protected override async awaitNewItems(_fields: string[], vhost: string | undefined) {
    await awaitConsumers(this.client, {kind: 'worker', vhost})
  }

  protected override async items(fields: string[], vhost: string | undefined) {
    if (!fields.includes('user_provided_name')) return consumers.list(this.client, vhost, fields)
    const items = await consumers.list(this.client, vhost, [...fields, 'channel_details.connection_name'])
    return withClientNames(this.client, items, ({channel_details: {connection_name: name}}) => name, vhost)
  }

  /** As in rabbitmqctl, the columns have a fixed order, whatever order is requested. Keys of `arguments` come last. */
  protected override row(names: readonly string[], item: Consumer) {
    const ordered = Object.keys(this.query.columns).filter((name) => names.includes(name))
    return super.row([...new Set([...ordered, ...names])], item)
  }

  /** rabbitmqctl prints one sublist for each queue with the erlang and string formatters. */
  protected override groupOf({queue}: Consumer) {
    return queue.name
  }
}
