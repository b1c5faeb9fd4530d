import {columnArgs, ListCommand, type PluginColumnSets, verboseFlag} from '../cli/base/list.ts'
import {protocolColumns} from '../cli/views/connections.ts'
import * as connections from '../client/api/connections/index.ts'
import {toNaturalSortKey} from '../lib/byte_order.ts'
import {type Columns, fields, fromAtoms, splitNames, unavailable} from '../output/columns.ts'

type Connection = connections.Connection

const commonColumns = splitNames(
  'auth_mechanism host frame_max timeout user state recv_oct recv_cnt send_oct send_cnt ssl ssl_protocol',
  'ssl_key_exchange ssl_cipher ssl_hash peer_cert_issuer peer_cert_subject peer_cert_validity node',
)

export default class ListAmqp10Connections extends ListCommand<typeof ListAmqp10Connections, Connection> {
  static override summary = 'List AMQP 1.0 connections'
  static override description = 'List AMQP 1.0 connections. From 4.0 on, list_connections shows them too'
  static override aliases = ['diagnostics:list_amqp10_connections']
  static override usage = 'list_amqp10_connections [<column> ...]'
  static override examples = ['<%= config.bin %> <%= command.id %> conn_name user ssl']
  static override section = 'AMQP 1.0 plugin'
  static override guides = ['amqp']
  static override limitation =
    '4.0.5 provides no state and no counters; 3.x also lacks the frame size, the timeout and connections without a session'
  static override access = "the management tag; the monitoring tag to see other users' connections"
  static override args = columnArgs
  static override flags = verboseFlag
  static override nameColumn = 'conn_name'
  static override columns = {
    ...protocolColumns,
    ...fields<Connection>()('auth_mechanism', 'timeout', 'container_id'),
    ...fields<Connection>()('peer_cert_issuer', 'peer_cert_subject', 'peer_cert_validity'),
    ...fields<Connection>(fromAtoms)('state'),
    // In AMQP 1.0, `host` is the host name that the client requested, not the address it connected to.
    ...unavailable({host: 'conn_name'}),
  } satisfies Columns<Connection>
  static override printsRowByRow = true
  static override toSortKey = toNaturalSortKey

  protected override readonly columnSets: PluginColumnSets = {
    legacy: {without: 'cliNativeAmqp10', all: ['pid', ...commonColumns], defaults: ['pid']},
    current: {all: ['conn_name', ...commonColumns], defaults: ['conn_name', 'user']},
  }
  protected readonly listing = {subject: 'AMQP 1.0 connections'}

  protected override items(requiredFields: string[]) {
    return connections.listAmqp10(this.client, requiredFields, this.query.vhostFilter)
  }
}
