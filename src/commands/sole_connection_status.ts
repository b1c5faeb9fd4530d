import {runtimeStateReason, ViaCommand} from '../cli/base/via.ts'

export default class SoleConnectionStatus extends ViaCommand<typeof SoleConnectionStatus> {
  static override summary = 'Show the Raft state of the store of AMQP 1.0 sole connections'
  static override aliases = ['diagnostics:sole_connection_status']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['connections']
  static override viaReason = runtimeStateReason
}
