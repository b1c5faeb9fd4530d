import * as Args from '@oclif/core/args'
import {WaitCommand} from '../cli/base/wait.ts'
import {timeout} from '../cli/parser/flags.ts'
import * as nodes from '../client/api/nodes/index.ts'
import {ToolError, UsageError} from '../lib/errors.ts'
import {pluralize} from '../lib/text.ts'

export default class AwaitOnlineNodes extends WaitCommand<typeof AwaitOnlineNodes> {
  static override summary = 'Wait until a number of cluster nodes are running'
  static override examples = ['<%= config.bin %> <%= command.id %> --timeout 60 3']
  static override section = 'Cluster'
  static override guides = ['clustering']
  static override limitation =
    'counting starts once the management API responds, and reflects the view of the serving node'
  static override args = {count: Args.string({required: true, description: 'Number of running nodes to wait for'})}
  static override flags = timeout
  static override defaultTimeout = 300

  /** As in rabbitmqctl, only the leading digits of the argument count. */
  get #count() {
    return Number.parseInt(/^[-+]?\d+/.exec(this.args.count)?.[0] ?? '', 10)
  }

  protected override validate() {
    if (!(this.#count > 0)) throw UsageError.badArgument('Argument must be a positive integer')
  }

  protected override banner() {
    const {node, timeout} = this.flags
    return `Will wait for at least ${this.args.count} nodes to join the cluster of ${node}. Timeout: ${timeout} seconds.`
  }

  protected override async findBlocker() {
    const running = (await nodes.list(this.client, ['name', 'running'])).filter((node) => node.running).length
    return running < this.#count ? `${running} of ${pluralize(this.#count, 'node')} running` : undefined
  }

  protected override get timeoutMessage() {
    return `Error: timed out while waiting. Not enough nodes joined ${this.flags.node}'s cluster.`
  }

  protected override async createWaitError() {
    return ToolError.block(this.timeoutMessage, 'software')
  }
}
