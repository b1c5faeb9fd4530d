import {runtimeStateReason, ViaCommand} from '../../cli/base/via.js'
import {timeout} from '../../cli/parser/flags.js'

export default class CheckIfNewQuorumQueueReplicasHaveFinishedInitialSync extends ViaCommand<
  typeof CheckIfNewQuorumQueueReplicasHaveFinishedInitialSync
> {
  static override summary = 'Fail if new replicas of quorum queues are still catching up'
  static override aliases = ['queues:check_if_new_quorum_queue_replicas_have_finished_initial_sync']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['monitoring', 'quorum-queues']
  static override viaReason = runtimeStateReason
  static override flags = timeout
}
