import {WaitCommand} from '../../cli/base/wait.ts'
import * as health from '../../client/api/health.ts'
import * as nodes from '../../client/api/nodes/index.ts'
import * as mirrors from '../../client/api/queues/mirrors.ts'

export default class AwaitOnlineSynchronizedMirror extends WaitCommand<typeof AwaitOnlineSynchronizedMirror> {
  static override summary =
    'Wait until every mirrored queue of the node has a synchronised mirror elsewhere (up to RabbitMQ 3.13)'
  static override examples = ['<%= config.bin %> <%= command.id %> --timeout 600']
  static override section = 'Upgrade'
  static override guides = ['ha', 'upgrade']
  static override limitation = 'works only for the serving node'
  static override defaultTimeout = 120

  protected override readonly timeoutMessage =
    'time is up, no synchronised mirror came online for at least some classic mirrored queues'

  protected override banner() {
    // "mirror be online" is a typo in rabbitmq-upgrade.
    return `Will wait for a synchronised mirror be online for all classic mirrored queues for ${this.flags.timeout} seconds...`
  }

  protected override async work() {
    await mirrors.assertMirroringSupported(this.client)
    if ((await nodes.list(this.client, ['name'])).length === 1) return this.printDoesNotApply()
    await this.node.assertServing('the outcome of this health check')
    await super.work()
  }

  protected override async findBlocker() {
    const {passed, reason} = await health.checkMirrors(this.client)
    return passed ? undefined : `${reason}`
  }
}
