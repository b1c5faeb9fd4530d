import * as Flags from '@oclif/core/flags'
import {followsNodeReason, ViaCommand} from '../../cli/base/via.ts'
import {durationFlag} from '../../cli/flags/node_flags.ts'
import {timeout} from '../../cli/parser/flags.ts'

export default class ConsumeEventStream extends ViaCommand<typeof ConsumeEventStream> {
  static override summary = "Follow the node's internal events, one JSON object per line"
  static override usage = 'consume_event_stream [--duration|-d <seconds>] [--pattern <pattern>]'
  static override examples = ["<%= config.bin %> <%= command.id %> --duration 60 --pattern 'queue.*'"]
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['logging']
  static override viaReason = followsNodeReason
  static override flags = {
    pattern: Flags.string({helpValue: '<pattern>', summary: 'Regular expression for the event types to show'}),
    ...durationFlag,
    ...timeout,
  }
}
