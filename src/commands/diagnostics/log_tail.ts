import * as Flags from '@oclif/core/flags'
import {nodeFilesReason, ViaCommand} from '../../cli/base/via.ts'
import {timeout} from '../../cli/parser/flags.ts'

export default class LogTail extends ViaCommand<typeof LogTail> {
  static override summary = "Print the last lines of the node's log"
  static override usage = 'log_tail [--number|-N <number>]'
  static override examples = ['<%= config.bin %> <%= command.id %> --number 100']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['logging']
  static override viaReason = nodeFilesReason
  static override flags = {
    number: Flags.integer({char: 'N', helpValue: '<count>', summary: 'Number of lines to print'}),
    ...timeout,
  }
}
