import {columnArgs, ListCommand, type PluginColumnSets, verboseFlag} from '../cli/base/list.ts'
import {mqttColumns, nativeMqttColumnSet} from '../cli/views/mqtt.ts'
import * as connections from '../client/api/connections/index.ts'
import {toNaturalSortKey} from '../lib/byte_order.ts'

export default class ListWebMqttConnections extends ListCommand<typeof ListWebMqttConnections, connections.Connection> {
  static override summary = 'List MQTT connections over WebSockets'
  static override aliases = ['diagnostics:list_web_mqtt_connections']
  static override usage = 'list_web_mqtt_connections [<column> ...]'
  static override examples = ['<%= config.bin %> <%= command.id %> client_id user peer_host']
  static override section = 'Web MQTT plugin'
  static override guides = ['web-mqtt']
  static override limitation = 'session data is missing, such as wills and unconfirmed messages'
  static override access = "the management tag; the monitoring tag to see other users' connections"
  static override args = columnArgs
  static override flags = verboseFlag
  static override nameColumn = 'conn_name'
  static override columns = mqttColumns
  static override printsRowByRow = true
  static override toSortKey = toNaturalSortKey

  protected override readonly columnSets: PluginColumnSets = {current: nativeMqttColumnSet}
  protected readonly listing = {subject: 'Web MQTT connections'}

  protected override items(requiredFields: string[]) {
    return connections.listByProtocol(this.client, 'Web MQTT', requiredFields, this.query.vhostFilter)
  }
}
