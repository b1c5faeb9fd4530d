import {columnArgs, ListCommand, type PluginColumnSets, verboseFlag} from '../cli/base/list.ts'
import {connectionColumns} from '../cli/views/connections.ts'
import type {Connection} from '../client/api/connections/index.ts'
import * as streams from '../client/api/streams/index.ts'
import {nodeSupports} from '../client/api/versions.ts'
import {toNaturalSortKey} from '../lib/byte_order.ts'
import {type Columns, column, displayAs, fields, splitNames} from '../output/columns.ts'

type Item = Connection & {subscriptions?: number}

const all = splitNames(
  'conn_name pid node port peer_port host peer_cert_issuer peer_cert_subject peer_cert_validity peer_host user vhost',
  'subscriptions ssl ssl_cipher ssl_hash ssl_key_exchange ssl_protocol connection_state auth_mechanism heartbeat',
  'frame_max client_properties connected_at',
)

export default class ListStreamConnections extends ListCommand<typeof ListStreamConnections, Item> {
  static override summary = 'List stream protocol connections'
  static override aliases = ['diagnostics:list_stream_connections', 'streams:list_stream_connections']
  static override usage = 'list_stream_connections [<column> ...]'
  static override examples = ['<%= config.bin %> <%= command.id %> conn_name user connection_state']
  static override section = 'Stream plugin'
  static override guides = ['streams']
  static override limitation = 'a pid is the connection name without spaces, which close_connection accepts'
  static override access = "the management tag; the monitoring tag to see other users' connections"
  static override args = columnArgs
  static override flags = verboseFlag
  static override defaultFormatter = 'pretty_table' as const
  static override nameColumn = 'conn_name'
  static override columns = {
    ...connectionColumns,
    ...fields<Item>()('auth_mechanism', 'subscriptions'),
    ...displayAs('time', fields<Item>()('connected_at')),
    ...fields<Item>()('peer_cert_issuer', 'peer_cert_subject', 'peer_cert_validity', 'peer_cert_serial_number'),
    heartbeat: column<Item>(['timeout'], ({timeout}) => timeout ?? null),
  } satisfies Columns<Item>
  static override printsRowByRow = true
  static override toSortKey = toNaturalSortKey

  protected override readonly columnSets: PluginColumnSets = {
    legacy: {
      without: 'cliStreamNodeColumn',
      all: all.filter((name) => !['pid', 'node'].includes(name)),
      defaults: ['conn_name'],
    },
    current: {all, defaults: ['node', 'conn_name']},
  }

  protected override async chooseColumns(requested?: string[]) {
    const names = await super.chooseColumns(requested)
    if (!this.flags.verbose || !(await nodeSupports(this.client, 'cliStreamCertificateSerial'))) return names
    return names.toSpliced(names.indexOf('peer_cert_subject') + 1, 0, 'peer_cert_serial_number')
  }

  protected readonly listing = {subject: 'stream connections'}

  protected override async items(requiredFields: string[]) {
    const connections = await streams.listConnections(this.client, requiredFields, this.query.vhostFilter)
    if (!requiredFields.includes('subscriptions')) return connections
    const counts = await streams.countSubscriptions(this.client, this.query.vhostFilter)
    return connections.map((connection) => ({...connection, subscriptions: counts.get(connection.name) ?? 0}))
  }
}
