import * as Args from '@oclif/core/args'
import {nodeFilesReason, ViaCommand} from '../cli/base/via.ts'
import {UsageError} from '../lib/errors.ts'

export default class HipeCompile extends ViaCommand<typeof HipeCompile> {
  static override summary = 'Compile RabbitMQ to native code; does nothing from 3.8 on'
  static override examples = ['<%= config.bin %> <%= command.id %> /tmp/hipe']
  static override section = 'Deprecated'
  static override guides = ['runtime']
  static override viaReason = nodeFilesReason
  static override args = {
    directory: Args.string({required: true, description: "Directory for the compiled files, on the node's machine"}),
  }

  protected override validate() {
    if (this.args.directory.trim() === '') throw UsageError.badArgument('Target directory path cannot be blank')
  }
}
