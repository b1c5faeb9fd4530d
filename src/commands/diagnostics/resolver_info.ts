import {runtimeStateReason, ViaCommand} from '../../cli/base/via.js'
import {offlineFlag} from '../../cli/flags/node_flags.js'

export default class ResolverInfo extends ViaCommand<typeof ResolverInfo> {
  static override summary = "Show how the node's runtime resolves host names"
  static override usage = 'resolver_info'
  static override section = 'Configuration and Environment'
  static override guides = ['networking']
  static override viaReason = runtimeStateReason
  static override flags = offlineFlag
}
