import * as Args from '@oclif/core/args'
import {ListCommand} from '../../cli/base/list.ts'
import {assertMembership, assertStrategy, growFlags, strategyArg, toGrowOptions} from '../../cli/flags/replicas.ts'
import {filterFailedChanges, replicaChangeColumns} from '../../cli/views/replica_changes.ts'
import * as replicas from '../../client/api/queues/replicas.ts'

export default class Grow extends ListCommand<typeof Grow, replicas.ReplicaChange> {
  static override summary = 'Add a replica on a node to every matching quorum queue'
  static override usage =
    'grow <node> <all | even> [--vhost-pattern <pattern>] [--queue-pattern <pattern>] [--membership <promotable|voter>]'
  static override examples = ["<%= config.bin %> <%= command.id %> rabbit@three even --queue-pattern '^billing'"]
  static override section = 'Cluster'
  static override guides = ['quorum-queues']
  static override limitation = 'patterns with backreferences, recursion or possessive quantifiers are rejected'
  static override access = 'the administrator tag'
  static override isForAllVhosts = true
  static override verifyWith = 'queues quorum_status'
  static override args = {
    node: Args.string({required: true, description: 'Node to put replicas on'}),
    strategy: strategyArg('queues'),
  }
  static override baseFlags = {}
  static override flags = growFlags
  static override columns = replicaChangeColumns
  static override key = ['vhost', 'name']
  static override effect = 'write' as const

  protected readonly listing = undefined

  protected override validate() {
    super.validate()
    assertStrategy(this.args.strategy)
    assertMembership(this.flags.membership)
  }

  protected override async prepare() {
    await super.prepare()
    await replicas.assertRunningMember(this.client, this.args.node)
  }

  /** rabbitmq-queues says "quorum queues" up to RabbitMQ 4.2, and "queues" later. */
  protected override async banner() {
    const queues = (await replicas.supportsAllRaftTypes(this.client)) ? 'queues' : 'quorum queues'
    return `Growing ${this.args.strategy} ${queues} on ${this.args.node}...`
  }

  protected override async items() {
    const changes = await replicas.grow(this.client, this.args.node, toGrowOptions(this.args.strategy, this.flags))
    return this.flags['errors-only'] ? filterFailedChanges(changes) : changes
  }
}
