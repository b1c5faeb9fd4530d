import * as Args from '@oclif/core/args'
import {replicasReason, ViaCommand} from '../../cli/base/via.ts'
import {errorsOnlyFlag} from '../../cli/flags/replicas.ts'

export default class Shrink extends ViaCommand<typeof Shrink> {
  static override summary = 'Remove the replicas of all streams from a node'
  static override usage = 'shrink <node> [--errors-only]'
  static override examples = ['<%= config.bin %> <%= command.id %> rabbit@mq3']
  static override section = 'Cluster'
  static override guides = ['streams']
  static override viaReason = replicasReason
  static override args = {node: Args.string({required: true, description: 'Node to remove replicas from'})}
  static override flags = errorsOnlyFlag
}
