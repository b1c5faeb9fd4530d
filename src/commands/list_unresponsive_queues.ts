import * as Flags from '@oclif/core/flags'

import {columnArgs} from '../cli/base/list.js'
import {columnNames, ViaCommand} from '../cli/base/via.js'
import {timeout, vhost} from '../cli/parser/flags.js'

export default class ListUnresponsiveQueues extends ViaCommand<typeof ListUnresponsiveQueues> {
  static override summary = 'List the queues that do not respond in time'
  static override usage =
    'list_unresponsive_queues [--local] [--queue-timeout <seconds>] [<column> ...] [--no-table-headers]'
  static override aliases = ['diagnostics:list_unresponsive_queues']
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders name']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['queues', 'monitoring']
  static override viaReason = 'the management API cannot probe every type of queue'
  static override columns = columnNames('name', 'durable', 'auto_delete', 'arguments', 'pid', 'recoverable_slaves')
  static override args = columnArgs
  static override flags = {
    local: Flags.boolean({summary: 'Check only the queues on the node itself'}),
    'queue-timeout': Flags.integer({helpValue: '<time>', summary: 'How long to wait for each queue'}),
    ...vhost,
    ...timeout,
  }
}
