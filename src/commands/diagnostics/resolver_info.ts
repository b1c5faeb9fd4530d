import {runtimeStateReason, ViaCommand} from '../../cli/base/via.ts'
import {offlineFlag} from '../../cli/flags/node_flags.ts'

export default class ResolverInfo extends ViaCommand<typeof ResolverInfo> {
  static override summary = "Show how the node's runtime resolves host names"
  static override usage = 'resolver_info'
  static override section = 'Configuration and Environment'
  static override guides = ['networking']
  static override viaReason = runtimeStateReason
  static override flags = offlineFlag
}
