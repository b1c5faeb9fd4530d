import {runtimeStateReason, ViaCommand} from '../../cli/base/via.ts'
import {offlineFlag} from '../../cli/flags/node_flags.ts'
import {timeout} from '../../cli/parser/flags.ts'

export default class ListNetworkInterfaces extends ViaCommand<typeof ListNetworkInterfaces> {
  static override summary = "List the network interfaces of the node's machine"
  static override usage = 'list_network_interfaces'
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['networking']
  static override viaReason = runtimeStateReason
  static override flags = {...offlineFlag, ...timeout}
}
