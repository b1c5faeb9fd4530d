import {runsCodeReason, ViaCommand} from '../../cli/base/via.ts'
import {timeout} from '../../cli/parser/flags.ts'

export default class DiscoverPeers extends ViaCommand<typeof DiscoverPeers> {
  static override summary = 'Run peer discovery on the node and list the nodes it finds'
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['cluster-formation']
  static override viaReason = runsCodeReason
  static override flags = timeout
}
