import * as Args from '@oclif/core/args'
import {nodeSettingReason, ViaCommand} from '../cli/base/via.ts'
import {timeout} from '../cli/parser/flags.ts'
import {UsageError} from '../lib/errors.ts'

export default class SetChannelInterceptorPriorities extends ViaCommand<typeof SetChannelInterceptorPriorities> {
  static override summary = 'Set the order of channel interceptors until the node restarts'
  static override usage = 'set_channel_interceptor_priorities <interceptor> <priority> [<interceptor> <priority> ...]'
  static override examples = ['<%= config.bin %> <%= command.id %> rabbit_stamp 10']
  static override section = 'Configuration and Environment'
  static override guides = ['plugins']
  static override viaReason = nodeSettingReason
  static override args = {
    pair: Args.string({required: true, multiple: true, description: 'Name and priority of each interceptor'}),
  }
  static override flags = timeout

  protected override validate() {
    const args = this.args.pair
    if (args.length % 2 === 1)
      throw UsageError.badArgument('Interceptors and priorities must be provided as <interceptor> <priority> pairs')
    const invalid = args.find((arg, index) => index % 2 === 1 && !/^[-+]?\d+$/.test(arg))
    if (invalid !== undefined) throw UsageError.badArgument(`Priority "${invalid}" is not a valid integer`)
  }
}
