import * as Args from '@oclif/core/args'
import {ApiCommand} from '../cli/base/api.ts'
import {vhost} from '../cli/parser/flags.ts'
import {formatShovelNotFound} from '../cli/views/links.ts'
import * as shovels from '../client/api/shovels.ts'
import {ShovelNotFound} from '../client/broker_errors.ts'
import {ToolError} from '../lib/errors.ts'

export default class RestartShovel extends ApiCommand<typeof RestartShovel> {
  static override summary = 'Restart a dynamic shovel'
  static override usage = 'restart_shovel <name>'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders to-archive']
  static override section = 'Shovel plugin'
  static override guides = ['shovel']
  static override access =
    'the monitoring tag, from 4.2.6 on the policymaker tag, and permissions on the virtual host of the shovel'
  static override verifyWith = 'shovel_status'
  static override args = {name: Args.string({required: true, description: 'Name of the shovel to restart'})}
  static override flags = vhost
  static override effect = 'write' as const
  static override actsOnNode = true

  protected override banner() {
    return `Restarting dynamic Shovel ${this.args.name} in virtual host ${this.flags.vhost} on node ${this.flags.node}`
  }

  protected override async work() {
    const {vhost} = this.flags
    try {
      await shovels.restart(this.client, vhost, this.args.name)
    } catch (error) {
      if (!(error instanceof ShovelNotFound)) throw error
      throw ToolError.block(formatShovelNotFound(await this.node.getName(), vhost), 'unavailable')
    }
  }
}
