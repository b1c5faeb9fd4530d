import * as Args from '@oclif/core/args'
import {nodeSettingReason, ViaCommand} from '../cli/base/via.ts'
import {assertWatermark} from '../cli/flags/thresholds.ts'

export default class SetVmMemoryHighWatermark extends ViaCommand<typeof SetVmMemoryHighWatermark> {
  static override summary = 'Set the memory high watermark until the node restarts'
  static override usage = 'set_vm_memory_high_watermark <fraction> | absolute <value>'
  static override examples = ['<%= config.bin %> <%= command.id %> 0.6']
  static override section = 'Configuration and Environment'
  static override guides = ['memory-use', 'alarms']
  static override viaReason = nodeSettingReason
  static override args = {
    fraction: Args.string({required: true, description: 'Fraction of the total memory, or the word absolute'}),
    value: Args.string({description: 'Limit in bytes, or with a unit such as 2GB; only after absolute'}),
  }

  protected override validate() {
    assertWatermark(this.args.fraction, this.args.value)
  }
}
