import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import * as cluster from '../client/api/cluster.ts'

export default class SetClusterName extends ActionCommand<typeof SetClusterName> {
  static override summary = 'Set the name of the cluster'
  static override examples = ['<%= config.bin %> <%= command.id %> production-eu']
  static override section = 'Configuration and Environment'
  static override guides = ['clustering']
  static override access = 'the administrator tag'
  static override verifyWith = 'cluster_status'
  static override args = {name: Args.string({required: true, description: 'New name of the cluster'})}

  protected override banner() {
    return `Setting cluster name to ${this.args.name} ...`
  }

  protected override async perform() {
    await cluster.rename(this.client, this.args.name)
  }
}
