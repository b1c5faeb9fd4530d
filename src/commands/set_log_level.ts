import * as Args from '@oclif/core/args'
import {nodeSettingReason, ViaCommand} from '../cli/base/via.ts'
import {ToolError} from '../lib/errors.ts'

const levels = ['debug', 'info', 'warning', 'error', 'critical', 'none']

export default class SetLogLevel extends ViaCommand<typeof SetLogLevel> {
  static override summary = 'Set the log level of the node until it restarts'
  static override examples = ['<%= config.bin %> <%= command.id %> debug']
  static override section = 'Configuration and Environment'
  static override guides = ['logging']
  static override viaReason = nodeSettingReason
  static override args = {
    log_level: Args.string({required: true, description: 'Log level: debug, info, warning, error, critical or none'}),
  }

  protected override validate() {
    const {log_level: level} = this.args
    const message = `level ${level} is not supported. Try one of ${levels.join(', ')}`
    if (!levels.includes(level)) throw ToolError.block(message, 'unavailable')
  }
}
