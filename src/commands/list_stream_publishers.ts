import {columnArgs, ListCommand, type PluginColumnSets, verboseFlag} from '../cli/base/list.ts'
import {vhost} from '../cli/parser/flags.ts'
import {streamColumns} from '../cli/views/streams.ts'
import * as streams from '../client/api/streams/index.ts'
import {toNaturalSortKey} from '../lib/byte_order.ts'
import {type Columns, column, fields} from '../output/columns.ts'

type Publisher = streams.StreamPublisher

const commonColumns = [
  'publisher_id',
  'stream',
  'reference',
  'messages_published',
  'messages_confirmed',
  'messages_errored',
]
const legacyColumns = ['connection_pid', ...commonColumns]

export default class ListStreamPublishers extends ListCommand<typeof ListStreamPublishers, Publisher> {
  static override summary = 'List the stream publishers in a virtual host'
  static override aliases = ['diagnostics:list_stream_publishers', 'streams:list_stream_publishers']
  static override usage = 'list_stream_publishers [--vhost <vhost>] [<column> ...]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders stream reference messages_confirmed']
  static override section = 'Stream plugin'
  static override guides = ['streams']
  static override limitation = 'a pid has only its node'
  static override access = "the management tag; the monitoring tag to see other users' publishers"
  static override args = columnArgs
  static override flags = {...vhost, ...verboseFlag}
  static override defaultFormatter = 'pretty_table' as const
  static override columns = {
    ...fields<Publisher>()('publisher_id', 'reference'),
    messages_published: column<Publisher>(['published'], ({published}) => published),
    messages_confirmed: column<Publisher>(['confirmed'], ({confirmed}) => confirmed),
    messages_errored: column<Publisher>(['errored'], ({errored}) => errored),
    ...streamColumns,
  } satisfies Columns<Publisher>
  static override key = ['connection_details.name', 'publisher_id']
  static override printsRowByRow = true
  static override toSortKey = toNaturalSortKey

  protected override readonly columnSets: PluginColumnSets = {
    legacy: {without: 'cliStreamNodeColumn', all: legacyColumns, defaults: legacyColumns},
    current: {all: ['connection_pid', 'node', ...commonColumns], defaults: commonColumns},
  }
  protected readonly listing = {subject: 'stream publishers'}

  protected override items(requiredFields: string[], vhost: string | undefined) {
    return streams.listPublishers(this.client, vhost, requiredFields)
  }

  /** Groups the publishers by connection, because rabbitmqctl prints one sublist for each. */
  protected override groupOf(item: Publisher) {
    return item.connection_details.name
  }
}
