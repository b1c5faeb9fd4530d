import {CheckCommand} from '../../cli/base/check.ts'
import {createQueuesResult} from '../../cli/views/checks.ts'
import * as quorumStatus from '../../client/api/queues/quorum_status.ts'
import type {CheckResult} from '../../output/check_result.ts'

export default class CheckIfNewQuorumQueueReplicasHaveFinishedInitialSync extends CheckCommand<
  typeof CheckIfNewQuorumQueueReplicasHaveFinishedInitialSync
> {
  static override summary = 'Fail if new replicas of quorum queues are still catching up'
  static override aliases = ['queues:check_if_new_quorum_queue_replicas_have_finished_initial_sync']
  static override guides = ['monitoring', 'quorum-queues']
  static override limitation = 'the check fails if the API does not report the state of a replica, as before 4.0.3'
  static override access = 'the administrator tag'

  protected override banner() {
    return `Checking if node ${this.flags.node} runs promotable replicas of any queues ...`
  }

  protected override async probe(): Promise<CheckResult> {
    const {node = ''} = this.flags
    const queues = (await quorumStatus.listPromotable(this.client, node)).map(({vhost, name}) => ({
      name,
      readable_name: `queue '${name}' in vhost '${vhost}'`,
      type: 'rabbit_quorum_queue',
      virtual_host: vhost,
    }))
    const metrics = [{label: 'promotable_replicas', value: queues.length}]
    if (queues.length === 0)
      return {status: 'OK', summary: `Node ${node} reported no queues with promotable replicas`, metrics}
    const message = `Node ${node} reported local queues promotable replicas`
    return {...createQueuesResult(queues, `hasn't finished synchronization with ${node}.`, message), metrics}
  }
}
