import {columnArgs, ListCommand} from '../cli/base/list.js'
import {timeout, vhost} from '../cli/parser/flags.js'
import {consumerColumns} from '../cli/views/consumers.js'
import {withClientNames} from '../client/api/connections/index.js'
import * as consumers from '../client/api/consumers.js'

type Consumer = consumers.Consumer

export default class ListConsumers extends ListCommand<typeof ListConsumers, Consumer> {
  static override summary = 'List consumers and their properties'
  static override aliases = ['diagnostics:list_consumers']
  static override usage = 'list_consumers [--vhost <vhost>] [--no-table-headers] [<column> ...]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders queue_name consumer_tag active']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['consumers']
  static override limitation = 'a pid has only its node'
  static override access = 'the management tag and access to the virtual host'
  static override args = columnArgs
  static override flags = {...vhost, ...timeout}
  static override printsRowByRow = true
  static override columns = consumerColumns
  static override defaultColumns =
    'queue_name channel_pid consumer_tag ack_required prefetch_count active arguments'.split(' ')
  static override interactiveColumns = 'queue_name consumer_tag active client_address user_provided_name'.split(' ')
  static override key = ['queue.name', 'consumer_tag', 'channel_details.name']

  protected override listing() {
    return {subject: 'consumers', vhost: this.flags.vhost}
  }

  protected override banner() {
    return this.query.isAllVhosts ? super.banner() : `Listing consumers in vhost ${this.flags.vhost} ...`
  }

  protected override async items(fields: string[]) {
    const {vhost} = this.flags
    if (!fields.includes('user_provided_name')) return consumers.list(this.client, vhost, fields)
    const items = await consumers.list(this.client, vhost, [...fields, 'channel_details.connection_name'])
    return withClientNames(this.client, items, ({channel_details: {connection_name: name}}) => name)
  }

  /** rabbitmqctl always prints the columns in this order, whatever order is requested. */
  protected override row(names: readonly string[], item: Consumer) {
    const ordered = Object.keys(consumerColumns).filter((name) => names.includes(name))
    return super.row(ordered, item)
  }

  /** rabbitmqctl streams one list of consumers per queue, which is visible with the erlang and string formatters. */
  protected override groupOf({queue}: Consumer) {
    return queue.name
  }
}
