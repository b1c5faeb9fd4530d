import * as Args from '@oclif/core/args'
import {replicasReason, ViaCommand} from '../../cli/base/via.ts'
import {assertStrategy, errorsOnlyFlag, patternFlags, strategyArg} from '../../cli/flags/replicas.ts'

export default class Grow extends ViaCommand<typeof Grow> {
  static override summary = 'Add a replica on a node to every matching stream'
  static override usage =
    'grow <node> <all | even> [--vhost-pattern <pattern>] [--queue-pattern <pattern>] [--errors-only]'
  static override examples = ["<%= config.bin %> <%= command.id %> rabbit@mq3 all --queue-pattern '^events'"]
  static override section = 'Cluster'
  static override guides = ['streams']
  static override viaReason = replicasReason
  static override args = {
    node: Args.string({required: true, description: 'Node to put replicas on'}),
    strategy: strategyArg('streams'),
  }
  static override flags = {...patternFlags, ...errorsOnlyFlag}

  protected override validate() {
    assertStrategy(this.args.strategy)
  }
}
