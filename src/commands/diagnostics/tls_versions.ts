import {runtimeStateReason, ViaCommand} from '../../cli/base/via.js'
import {timeout} from '../../cli/parser/flags.js'

export default class TlsVersions extends ViaCommand<typeof TlsVersions> {
  static override summary = 'List the TLS versions that the node supports'
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['ssl']
  static override viaReason = runtimeStateReason
  static override flags = timeout
}
