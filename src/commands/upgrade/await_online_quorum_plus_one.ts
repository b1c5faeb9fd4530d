import {WaitCommand} from '../../cli/base/wait.ts'
import * as health from '../../client/api/health.ts'
import * as nodes from '../../client/api/nodes/index.ts'
import {nodeSupports} from '../../client/api/versions.ts'

export default class AwaitOnlineQuorumPlusOne extends WaitCommand<typeof AwaitOnlineQuorumPlusOne> {
  static override summary = 'Wait until no quorum queue or stream would lose its majority without the node'
  static override examples = ['<%= config.bin %> <%= command.id %> --timeout 600']
  static override section = 'Upgrade'
  static override guides = ['quorum-queues', 'upgrade']
  static override limitation = 'works only for the serving node'
  static override access =
    'the monitoring tag; from 4.3.7 on also access to all virtual hosts, or the administrator tag'
  static override defaultTimeout = 120

  /** Whether the output mentions only quorum queues, as that of rabbitmq-upgrade does up to 3.10. */
  #isQuorumOnly = false

  protected override async prepare() {
    await super.prepare()
    this.#isQuorumOnly = !(await nodeSupports(this.client, 'cliWaitsForStreams'))
  }

  protected override banner() {
    const queues = this.#isQuorumOnly ? 'quorum queues' : 'quorum queues and streams'
    return `Will wait for a quorum + 1 of nodes to be online for all ${queues} for ${this.flags.timeout} seconds...`
  }

  protected override get timeoutMessage() {
    const queues = this.#isQuorumOnly ? 'quorum queues' : 'quorum queues or streams'
    return `time is up, no quorum + 1 online replicas came online for at least some ${queues}`
  }

  protected override async work() {
    if ((await nodes.list(this.client, ['name'])).length === 1) return this.printDoesNotApply()
    await this.node.assertServing('the outcome of this health check')
    await super.work()
  }

  protected override async findBlocker() {
    const {passed, reason} = await health.checkQuorum(this.client)
    return passed ? undefined : `${reason}`
  }
}
