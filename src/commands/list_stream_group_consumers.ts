import {columnArgs, verboseFlag} from '../cli/base/list.ts'
import {columnNames, ViaCommand} from '../cli/base/via.ts'
import {assertStreamReference, streamReferenceFlags} from '../cli/flags/node_flags.ts'
import {vhost} from '../cli/parser/flags.ts'

export default class ListStreamGroupConsumers extends ViaCommand<typeof ListStreamGroupConsumers> {
  static override summary = 'List the consumers of a stream consumer group'
  static override usage =
    'list_stream_group_consumers --stream <stream> --reference <reference> [--vhost <vhost>] [<column> ...]'
  static override aliases = ['diagnostics:list_stream_group_consumers', 'streams:list_stream_group_consumers']
  static override examples = ['<%= config.bin %> <%= command.id %> --stream orders --reference billing']
  static override section = 'Stream plugin'
  static override guides = ['streams']
  static override viaReason = 'the management API lists the consumers of streams, but not their groups'
  static override columns = columnNames('subscription_id', 'connection_name', 'state')
  static override args = columnArgs
  static override flags = {...streamReferenceFlags, ...verboseFlag, ...vhost}

  protected override validate() {
    assertStreamReference(this.flags)
  }
}
