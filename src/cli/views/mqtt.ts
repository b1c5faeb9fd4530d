import type {Connection} from '../../client/api/connections/index.ts'
import {type Columns, column, splitNames} from '../../output/columns.ts'
import {protocolColumns, unavailableColumns} from './connections.ts'

/** The columns of MQTT connections, over TCP and over WebSockets. */
export const mqttColumns = {
  ...protocolColumns,
  client_id: column<Connection>(
    ['client_properties'],
    ({client_properties: properties}) => (properties?.client_id as string | undefined) ?? null,
  ),
  ...unavailableColumns('channels', 'consumer_tags', 'unacked_pubs', 'awaiting_ack', 'awaiting_seqno'),
  ...unavailableColumns('message_id', 'clean_sess'),
  ...unavailableColumns('will_msg', 'exchange', 'ssl_login_name', 'retainer_pid', 'user_property', 'prefetch'),
  ...unavailableColumns('messages_unconfirmed', 'messages_unacknowledged'),
} satisfies Columns<Connection>

/** The columns from RabbitMQ 3.12 on, which introduced native MQTT. `all` is in the order of `--verbose`. */
export const nativeMqttColumnSet = {
  all: splitNames(
    'pid protocol host port peer_host peer_port ssl ssl_protocol ssl_key_exchange ssl_cipher ssl_hash vhost user client_id',
    'conn_name user_property connection_state ssl_login_name recv_cnt recv_oct send_cnt send_oct send_pend clean_sess',
    'will_msg retainer_pid exchange prefetch messages_unconfirmed messages_unacknowledged',
  ),
  defaults: ['client_id', 'conn_name'],
}
