import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.ts'
import * as statistics from '../client/api/statistics.ts'

export default class ResetStatsDb extends ApiCommand<typeof ResetStatsDb> {
  static override summary = 'Reset the statistics of the management plugin'
  static override examples = ['<%= config.bin %> <%= command.id %> --all']
  static override section = 'Management plugin'
  static override guides = ['management']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_queues'
  static override strict = false
  static override flags = {all: Flags.boolean({summary: 'Reset the statistics of all nodes'})}
  static override effect = 'write' as const

  protected override async prepare() {
    await super.prepare()
    if (!this.flags.all) this.flags.node = await this.node.getName()
  }

  protected override banner() {
    return `Resetting statistics database ${this.flags.all ? 'in all nodes' : `on node ${this.flags.node}`}`
  }

  protected override async work() {
    if (this.flags.all) await statistics.resetAll(this.client)
    else await statistics.reset(this.client, await this.node.getName())
  }
}
