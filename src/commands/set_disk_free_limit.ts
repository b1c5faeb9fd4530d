import * as Args from '@oclif/core/args'
import {nodeSettingReason, ViaCommand} from '../cli/base/via.ts'
import {assertDiskLimit} from '../cli/flags/thresholds.ts'

export default class SetDiskFreeLimit extends ViaCommand<typeof SetDiskFreeLimit> {
  static override summary = 'Set the free disk space limit until the node restarts'
  static override usage = 'set_disk_free_limit <disk_limit> | mem_relative <fraction>'
  static override examples = ['<%= config.bin %> <%= command.id %> 2GB']
  static override section = 'Configuration and Environment'
  static override guides = ['disk-alarms']
  static override viaReason = nodeSettingReason
  static override args = {
    limit: Args.string({
      required: true,
      description: 'Limit in bytes, or with a unit such as 2GB, or the word mem_relative',
    }),
    fraction: Args.string({description: 'Fraction of the total memory; only after mem_relative'}),
  }

  protected override validate() {
    assertDiskLimit(this.args.limit, this.args.fraction)
  }
}
