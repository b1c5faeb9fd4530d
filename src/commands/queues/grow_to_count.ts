import * as Args from '@oclif/core/args'
import {ListCommand} from '../../cli/base/list.ts'
import {assertMembership, assertStrategy, growFlags, strategyArg, toGrowOptions} from '../../cli/flags/replicas.ts'
import {filterFailedChanges, replicaChangeColumns} from '../../cli/views/replica_changes.ts'
import * as replicas from '../../client/api/queues/replicas.ts'
import {UsageError} from '../../lib/errors.ts'

export default class GrowToCount extends ListCommand<typeof GrowToCount, replicas.ReplicaChange> {
  static override summary = 'Add replicas to every matching quorum queue until it has a given number'
  static override usage =
    'grow_to_count <node_count> <all | even> [--vhost-pattern <pattern>] [--queue-pattern <pattern>] [--membership <promotable|voter>]'
  static override examples = ['<%= config.bin %> <%= command.id %> 3 all']
  static override section = 'Cluster'
  static override guides = ['quorum-queues']
  static override limitation = 'patterns with backreferences, recursion or possessive quantifiers are rejected'
  static override access = 'the administrator tag'
  static override isForAllVhosts = true
  static override verifyWith = 'queues quorum_status'
  static override args = {
    node_count: Args.string({required: true, description: 'Number of replicas that each queue should have'}),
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
    const {node_count: count} = this.args
    assertStrategy(this.args.strategy)
    if (Number(count) <= 0) throw new UsageError(`"node count '${count}' must be greater than 0."`)
    if (!/^\+?\d+$/.test(count)) throw new UsageError(`"node count '${count}' must be an integer."`)
    assertMembership(this.flags.membership)
  }

  protected override banner() {
    return `Growing ${this.args.strategy} quorum queues on ${Number(this.args.node_count)} nodes...`
  }

  protected override async items() {
    const options = toGrowOptions(this.args.strategy, this.flags)
    const changes = await replicas.growToCount(this.client, Number(this.args.node_count), options)
    return this.flags['errors-only'] ? filterFailedChanges(changes) : changes
  }
}
