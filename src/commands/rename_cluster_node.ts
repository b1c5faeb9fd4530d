import * as Args from '@oclif/core/args'
import {nodeFilesReason, ViaCommand} from '../cli/base/via.ts'
import {UsageError} from '../lib/errors.ts'

export default class RenameClusterNode extends ViaCommand<typeof RenameClusterNode> {
  static override summary = 'Rename nodes of a stopped cluster (before RabbitMQ 4.0)'
  static override usage = 'rename_cluster_node <oldnode1> <newnode1> [oldnode2] [newnode2] ...'
  static override examples = ['<%= config.bin %> <%= command.id %> rabbit@old rabbit@new']
  static override section = 'Deprecated'
  static override guides = ['clustering']
  static override viaReason = nodeFilesReason
  static override args = {
    node: Args.string({required: true, multiple: true, description: 'Old and new name of each node'}),
  }

  protected override validate() {
    const names = this.args.node
    if (names.length < 2) throw UsageError.notEnoughArguments()
    if (names.length % 2 === 1)
      throw new UsageError('Bad argument: Argument list should contain even number of nodes', 'dataError', 'Error')
  }
}
