import {columnArgs, ListCommand} from '../cli/base/list.ts'
import {assertNoHiddenClient} from '../cli/lists/hidden_clients.ts'
import {encodeConnectionName} from '../cli/views/connection_names.ts'
import * as channels from '../client/api/channels.ts'
import {listWithSharedNames, withClientNames} from '../client/api/connections/index.ts'
import {withZeroRates} from '../client/api/statistics.ts'
import {toNaturalSortKey} from '../lib/byte_order.ts'
import {
  type Columns,
  displayAs,
  extension,
  fields,
  fromAtoms,
  mayBeUndefined,
  paths,
  pidColumn,
  pidSubstitute,
} from '../output/columns.ts'

type Channel = channels.Channel

export default class ListChannels extends ListCommand<typeof ListChannels, Channel> {
  static override summary = 'List channels and their properties'
  static override aliases = ['diagnostics:list_channels']
  static override usage = 'list_channels [--no-table-headers] [<column> ...]'
  static override examples = ['<%= config.bin %> <%= command.id %> name user consumer_count messages_unacknowledged']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['channels']
  static override limitation = 'a pid has only its node; a new channel appears after a few seconds'
  static override access = "the management tag; the monitoring tag to see other users' channels"
  static override args = columnArgs
  // The usage line of rabbitmqctl does not list --timeout.
  static override flags = {}
  static override printsRowByRow = true
  static override toSortKey = toNaturalSortKey
  static override columns = {
    ...fields<Channel>()('name', 'number', 'user', 'vhost', 'transactional', 'confirm', 'consumer_count'),
    ...fields<Channel>()('messages_unacknowledged', 'messages_unconfirmed', 'messages_uncommitted'),
    ...fields<Channel>()('acks_uncommitted', 'prefetch_count', 'global_prefetch_count'),
    ...extension(fields<Channel>()('idle_since', 'user_provided_name')),
    ...extension(fields<Channel>(fromAtoms)('state', 'node')),
    ...extension(paths('connection_details.name')),
    // The connection of a local shovel or federation link has no address.
    ...extension(mayBeUndefined(paths('connection_details.peer_host'))),
    ...extension(displayAs('exact', mayBeUndefined(paths('connection_details.peer_port')))),
    ...extension(
      displayAs('rate', paths('message_stats.publish_details.rate', 'message_stats.deliver_get_details.rate')),
    ),
    connection: pidSubstitute<Channel>(
      ['connection_details.name', 'node'],
      ({connection_details: {name} = {}, isShared}) => (!name || isShared ? null : encodeConnectionName(name)),
    ),
    pid: pidColumn<Channel>(['node'], ({node}) => node),
  } satisfies Columns<Channel>
  static override defaultColumns = ['pid', 'user', 'consumer_count', 'messages_unacknowledged']
  static override interactiveColumns = [
    'name',
    'user_provided_name',
    'user',
    'consumer_count',
    'messages_unacknowledged',
  ]

  protected readonly listing = {subject: 'channels'}

  protected override async items(requiredFields: string[]) {
    const {client} = this
    const vhost = this.query.vhostFilter
    const hasClientNames = requiredFields.includes('user_provided_name')
    const fields = [...requiredFields]
    if (hasClientNames) fields.push('connection_details.name')
    if (fields.some((field) => field.startsWith('message_stats.'))) fields.push('consumer_count')
    const connectionOf = ({connection_details: connection}: Channel) => connection?.name
    const listed = await listWithSharedNames(
      client,
      vhost,
      (scope) => channels.list(client, fields, scope),
      connectionOf,
    )
    const items = await withZeroRates(client, listed, fields, 'consumer_count')
    return hasClientNames ? withClientNames(client, items, connectionOf, vhost) : items
  }

  protected override assertComplete() {
    const {vhostFilter: vhost, selection} = this.query
    return assertNoHiddenClient(
      this.client,
      {kind: 'channel', vhost, conditions: selection?.conditions},
      'the list is incomplete',
    )
  }
}
