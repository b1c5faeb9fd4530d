import {columnArgs, ListCommand} from '../cli/base/list.ts'
import {assertNoHiddenClient} from '../cli/lists/hidden_clients.ts'
import {amqpConnectionColumns} from '../cli/views/connections.ts'
import * as connections from '../client/api/connections/index.ts'
import {toNaturalSortKey} from '../lib/byte_order.ts'

export default class ListConnections extends ListCommand<typeof ListConnections, connections.Connection> {
  static override summary = 'List AMQP connections and their properties'
  static override description =
    'List AMQP connections and their properties. Stream, MQTT and STOMP connections are not included, nor are those of the broker itself'
  static override aliases = ['diagnostics:list_connections']
  static override usage = 'list_connections [--no-table-headers] [<column> ...]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> name user_provided_name state channels',
    '<%= config.bin %> <%= command.id %> name client_properties.product client_properties.version',
  ]
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['connections']
  static override limitation =
    'a pid is the connection name without spaces, which close_connection accepts; for a column that only the statistics have, such as channels, the command waits until a new connection has them'
  static override access = "the management tag; the monitoring tag to see other users' connections"
  static override args = columnArgs
  static override printsRowByRow = true
  static override toSortKey = toNaturalSortKey
  static override columns = amqpConnectionColumns
  static override defaultColumns = ['user', 'peer_host', 'peer_port', 'state']

  protected readonly listing = {subject: 'connections'}

  protected override items(requiredFields: string[]) {
    return connections.list(this.client, requiredFields, this.query.vhostFilter)
  }

  protected override assertComplete() {
    const {vhostFilter: vhost, selection} = this.query
    return assertNoHiddenClient(
      this.client,
      {kind: 'connection', vhost, conditions: selection?.conditions},
      'the list is incomplete',
    )
  }
}
