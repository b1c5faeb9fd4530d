import {columnArgs, ListCommand, type PluginColumnSets, verboseFlag} from '../cli/base/list.ts'
import {vhost} from '../cli/parser/flags.ts'
import {streamColumns} from '../cli/views/streams.ts'
import * as streams from '../client/api/streams/index.ts'
import {toNaturalSortKey} from '../lib/byte_order.ts'
import {type Columns, column, fields, fromAtoms, withKeys} from '../output/columns.ts'

type Consumer = streams.StreamConsumer

const commonColumns = ['subscription_id', 'stream', 'messages_consumed', 'offset', 'offset_lag', 'credits']
const legacyColumns = ['connection_pid', ...commonColumns, 'properties']
const current = [...commonColumns, 'active', 'activity_status', 'properties']

export default class ListStreamConsumers extends ListCommand<typeof ListStreamConsumers, Consumer> {
  static override summary = 'List the stream consumers in a virtual host'
  static override aliases = ['diagnostics:list_stream_consumers', 'streams:list_stream_consumers']
  static override usage = 'list_stream_consumers [--vhost <vhost>] [<column> ...]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders stream offset offset_lag']
  static override section = 'Stream plugin'
  static override guides = ['streams']
  static override limitation = 'a pid has only its node'
  static override access = "the management tag; the monitoring tag to see other users' consumers"
  static override args = columnArgs
  static override flags = {...vhost, ...verboseFlag}
  static override defaultFormatter = 'pretty_table' as const
  static override columns = {
    ...fields<Consumer>()('subscription_id', 'offset', 'offset_lag', 'credits', 'active'),
    ...withKeys(fields<Consumer>()('properties')),
    ...fields<Consumer>(fromAtoms)('activity_status'),
    messages_consumed: column<Consumer>(['consumed'], ({consumed}) => consumed),
    ...streamColumns,
  } satisfies Columns<Consumer>
  static override key = ['connection_details.name', 'subscription_id']
  static override printsRowByRow = true
  static override toSortKey = toNaturalSortKey

  protected override readonly columnSets: PluginColumnSets = {
    legacy: {without: 'cliStreamNodeColumn', all: legacyColumns, defaults: legacyColumns},
    current: {all: ['connection_pid', 'node', ...current], defaults: current},
  }
  protected readonly listing = {subject: 'stream consumers'}

  protected override items(requiredFields: string[], vhost: string | undefined) {
    return streams.listConsumers(this.client, vhost, requiredFields)
  }

  /** Groups the consumers by connection, because rabbitmqctl prints one sublist for each. */
  protected override groupOf(item: Consumer) {
    return item.connection_details.name
  }
}
