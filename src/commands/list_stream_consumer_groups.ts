import {columnArgs, verboseFlag} from '../cli/base/list.ts'
import {columnNames, ViaCommand} from '../cli/base/via.ts'
import {vhost} from '../cli/parser/flags.ts'

export default class ListStreamConsumerGroups extends ViaCommand<typeof ListStreamConsumerGroups> {
  static override summary = 'List the stream consumer groups with a single active consumer'
  static override usage = 'list_stream_consumer_groups [--vhost <vhost>] [<column> ...]'
  static override aliases = ['diagnostics:list_stream_consumer_groups', 'streams:list_stream_consumer_groups']
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders stream reference']
  static override section = 'Stream plugin'
  static override guides = ['streams']
  static override viaReason = 'the management API lists the consumers of streams, but not their groups'
  static override columns = columnNames('stream', 'reference', 'partition_index', 'consumers')
  static override args = columnArgs
  static override flags = {...verboseFlag, ...vhost}
}
