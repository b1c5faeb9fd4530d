import type {Connection} from '../../client/api/connections/index.ts'
import {selectFields} from '../../client/data_sources.ts'
import {toAddressTerm} from '../../lib/erlang/address.ts'
import {type Term, Tuple} from '../../lib/erlang/term.ts'
import {
  type Column,
  type Columns,
  column,
  displayAs,
  extension,
  fields,
  fromAtoms,
  mayBeUnknown,
  noStatisticsYet,
  paths,
  pidSubstitute,
  reshapedFields,
  tableColumn,
  unavailable,
} from '../../output/columns.ts'
import {connectionNameColumn, encodeConnectionName} from './connection_names.ts'

/** The encoded name, which `close_connection` accepts instead of an Erlang pid; empty if the name is not unique. */
const connectionPidColumn: Column<Connection> = pidSubstitute(['name', 'node'], ({name, isShared}) =>
  isShared ? null : encodeConnectionName(name),
)

/** The columns that all protocols except AMQP 0-9-1 share. */
export const connectionColumns = {
  ...displayAs('exact', fields<Connection>()('port', 'peer_port')),
  ...fields<Connection>()('user', 'vhost', 'ssl', 'frame_max'),
  ...fields<Connection>(fromAtoms)('node', 'ssl_protocol', 'ssl_key_exchange', 'ssl_cipher', 'ssl_hash'),
  ...reshapedFields<Connection>(toAddressTerm)('host', 'peer_host'),
  conn_name: connectionNameColumn,
  connection_state: column<Connection>(['state'], ({state}) => fromAtoms(state)),
  client_properties: tableColumn('client_properties'),
  pid: connectionPidColumn,
}

/** The columns that MQTT, STOMP and AMQP 1.0 share. */
export const protocolColumns = {
  ...connectionColumns,
  ...fields<Connection>()('channel_max', 'protocol', 'recv_cnt', 'send_cnt', 'send_pend'),
  ...displayAs('size', fields<Connection>()('recv_oct', 'send_oct')),
  connection: connectionPidColumn,
}

/** Defines columns that rabbitmqctl has but the API lacks, and for which there is no similar column to suggest. */
export const unavailableColumns = <K extends string>(...names: K[]) =>
  unavailable(Object.fromEntries(names.map((name) => [name, 'none'])) as Record<K, string>)

/** Converts `AMQP 0-9-1` to `{0,9,1}`. */
const fromProtocol = (value: unknown): Term => new Tuple(String(value).match(/\d+/g)?.map(Number) ?? [])

const amqpColumns = {
  name: connectionNameColumn,
  ...fields<Connection>()('user', 'vhost', 'ssl', 'auth_mechanism'),
  ...displayAs('exact', fields<Connection>()('port', 'peer_port')),
  ...displayAs('time', fields<Connection>()('connected_at')),
  ...fields<Connection>()('channels', 'channel_max', 'frame_max', 'timeout', 'container_id'),
  ...extension(fields<Connection>()('user_provided_name')),
  ...fields<Connection>()('recv_cnt', 'send_cnt', 'send_pend'),
  ...displayAs('size', fields<Connection>()('recv_oct', 'send_oct')),
  ...fields<Connection>()('peer_cert_subject', 'peer_cert_issuer', 'peer_cert_validity', 'peer_cert_serial_number'),
  ...fields<Connection>(fromAtoms)('state', 'ssl_protocol', 'ssl_key_exchange', 'ssl_cipher', 'ssl_hash'),
  ...extension(fields<Connection>(fromAtoms)('node')),
  ...reshapedFields<Connection>(toAddressTerm)('host', 'peer_host'),
  ...reshapedFields<Connection>(fromProtocol)('protocol'),
  ...extension(displayAs('size', paths('recv_oct_details.rate', 'send_oct_details.rate'))),
  pid: connectionPidColumn,
  client_properties: connectionColumns.client_properties,
} satisfies Columns<Connection>

/** A connection without statistics has no protocol, and only the fields of connection tracking. */
export const amqpConnectionColumns = mayBeUnknown<keyof typeof amqpColumns, Connection>(
  amqpColumns,
  ({requiredFields}) => {
    const [field] = selectFields('connections', requiredFields, 'firstStatistics', 'statistics')
    const explain = (connection: Connection) =>
      connection.protocol || String(field) in connection ? undefined : noStatisticsYet
    return field === undefined ? undefined : {requiredFields: [], explain}
  },
)
