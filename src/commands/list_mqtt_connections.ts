import {columnArgs, ListCommand, type PluginColumnSets, verboseFlag} from '../cli/base/list.ts'
import {mqttColumns, nativeMqttColumnSet} from '../cli/views/mqtt.ts'
import * as connections from '../client/api/connections/index.ts'
import {toNaturalSortKey} from '../lib/byte_order.ts'
import {splitNames} from '../output/columns.ts'

const legacyColumns = splitNames(
  'host port peer_host peer_port protocol channels channel_max frame_max client_properties ssl ssl_protocol',
  'ssl_key_exchange ssl_cipher ssl_hash conn_name connection_state connection consumer_tags unacked_pubs awaiting_ack',
  'awaiting_seqno message_id client_id clean_sess will_msg exchange ssl_login_name retainer_pid user vhost',
)

export default class ListMqttConnections extends ListCommand<typeof ListMqttConnections, connections.Connection> {
  static override summary = 'List MQTT connections'
  static override aliases = ['diagnostics:list_mqtt_connections']
  static override usage = 'list_mqtt_connections [<column> ...]'
  static override examples = ['<%= config.bin %> <%= command.id %> client_id user peer_host']
  static override section = 'MQTT plugin'
  static override guides = ['mqtt']
  static override limitation = 'session data is missing, such as wills and unconfirmed messages'
  static override access = "the management tag; the monitoring tag to see other users' connections"
  static override args = columnArgs
  static override flags = verboseFlag
  static override nameColumn = 'conn_name'
  static override columns = mqttColumns
  static override printsRowByRow = true
  static override toSortKey = toNaturalSortKey

  protected override readonly columnSets: PluginColumnSets = {
    legacy: {without: 'nativeMqtt', all: legacyColumns, defaults: ['client_id', 'conn_name']},
    current: nativeMqttColumnSet,
  }
  protected readonly listing = {subject: 'MQTT connections'}

  protected override items(requiredFields: string[]) {
    return connections.listByProtocol(this.client, 'MQTT', requiredFields, this.query.vhostFilter)
  }
}
