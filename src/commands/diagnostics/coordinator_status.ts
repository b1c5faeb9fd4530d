import {runtimeStateReason, ViaCommand} from '../../cli/base/via.ts'

export default class CoordinatorStatus extends ViaCommand<typeof CoordinatorStatus> {
  static override summary = 'Show the Raft state of the stream coordinator'
  static override aliases = ['streams:coordinator_status']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['streams', 'monitoring']
  static override viaReason = runtimeStateReason
}
