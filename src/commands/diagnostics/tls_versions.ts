import {runtimeStateReason, ViaCommand} from '../../cli/base/via.ts'
import {timeout} from '../../cli/parser/flags.ts'

export default class TlsVersions extends ViaCommand<typeof TlsVersions> {
  static override summary = 'List the TLS versions that the node supports'
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['ssl']
  static override viaReason = runtimeStateReason
  static override flags = timeout
}
