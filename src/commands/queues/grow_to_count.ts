import * as Args from '@oclif/core/args'
import {replicasReason, ViaCommand} from '../../cli/base/via.js'
import {
  assertMembership,
  assertStrategy,
  errorsOnlyFlag,
  membershipFlag,
  patternFlags,
  strategyArg,
} from '../../cli/flags/replicas.js'
import {UsageError} from '../../lib/errors.js'

export default class GrowToCount extends ViaCommand<typeof GrowToCount> {
  static override summary = 'Add replicas to every matching quorum queue until it has a given number'
  static override usage =
    'grow_to_count <node_count> <all | even> [--vhost-pattern <pattern>] [--queue-pattern <pattern>] [--membership <promotable|voter>]'
  static override examples = ['<%= config.bin %> <%= command.id %> 3 all']
  static override section = 'Cluster'
  static override guides = ['quorum-queues']
  static override viaReason = replicasReason
  static override args = {
    node_count: Args.string({required: true, description: 'Number of replicas that each queue should have'}),
    strategy: strategyArg('queues'),
  }
  static override flags = {...patternFlags, ...membershipFlag, ...errorsOnlyFlag}

  protected override validate() {
    const {node_count: count} = this.args
    assertStrategy(this.args.strategy)
    if (Number(count) <= 0) throw new UsageError(`"node count '${count}' must be greater than 0."`)
    assertMembership(this.flags.membership)
  }
}
