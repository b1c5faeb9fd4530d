import {columnArgs, ListCommand, type PluginColumnSets, verboseFlag} from '../cli/base/list.ts'
import {protocolColumns, unavailableColumns} from '../cli/views/connections.ts'
import * as connections from '../client/api/connections/index.ts'
import {toNaturalSortKey} from '../lib/byte_order.ts'
import {type Columns, column, displayAs, fields, splitNames, unavailable} from '../output/columns.ts'

type Connection = connections.Connection

const legacyColumns = splitNames(
  'conn_name connection connection_state session_id channel version implicit_connect auth_login auth_mechanism',
  'peer_addr host port peer_host peer_port protocol channels channel_max frame_max client_properties ssl ssl_protocol',
  'ssl_key_exchange ssl_cipher ssl_hash',
)
const nativeColumns = splitNames(
  'conn_name name user connection connection_state session_id version implicit_connect auth_login auth_mechanism',
  'peer_addr host port peer_host peer_port protocol connected_at channels channel_max frame_max client_properties ssl',
  'ssl_protocol ssl_key_exchange ssl_cipher ssl_hash',
)
const defaults = ['session_id', 'conn_name']

export default class ListStompConnections extends ListCommand<typeof ListStompConnections, Connection> {
  static override summary = 'List STOMP connections'
  static override aliases = ['diagnostics:list_stomp_connections']
  static override usage = 'list_stomp_connections [<column> ...]'
  static override examples = ['<%= config.bin %> <%= command.id %> conn_name auth_login version']
  static override section = 'STOMP plugin'
  static override guides = ['stomp']
  static override limitation = 'session data is missing'
  static override access = "the management tag; the monitoring tag to see other users' connections"
  static override args = columnArgs
  static override flags = verboseFlag
  static override nameColumn = 'conn_name'
  static override columns = {
    ...protocolColumns,
    ...fields<Connection>()('name', 'channels'),
    ...displayAs('time', fields<Connection>()('connected_at')),
    // 4.4 reports `STOMP 1-2` instead of `STOMP 1.2`.
    version: column<Connection>(['protocol'], ({protocol}) => protocol?.split(' ').at(-1)?.replace('-', '.') ?? null),
    auth_login: column<Connection>(['user'], ({user}) => user),
    peer_addr: protocolColumns.peer_host,
    ...unavailable({session_id: 'conn_name', channel: 'conn_name', auth_mechanism: 'auth_login'}),
    ...unavailableColumns('implicit_connect'),
  } satisfies Columns<Connection>
  static override printsRowByRow = true
  static override toSortKey = toNaturalSortKey

  protected override readonly columnSets: PluginColumnSets = {
    legacy: {without: 'cliNativeStomp', all: legacyColumns, defaults},
    current: {all: nativeColumns, defaults},
  }
  protected readonly listing = {subject: 'STOMP connections'}

  protected override items(requiredFields: string[]) {
    return connections.listByProtocol(this.client, 'STOMP', requiredFields, this.query.vhostFilter)
  }
}
