import {runtimeStateReason, ViaCommand} from '../cli/base/via.ts'
import {timeout} from '../cli/parser/flags.ts'

export default class ListChannelInterceptors extends ViaCommand<typeof ListChannelInterceptors> {
  static override summary = 'List channel interceptors in priority order'
  static override usage = 'list_channel_interceptors [--no-table-headers]'
  static override aliases = ['diagnostics:list_channel_interceptors']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['plugins']
  static override viaReason = runtimeStateReason
  static override flags = timeout
}
