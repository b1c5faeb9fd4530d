import * as Args from '@oclif/core/args'
import {runsCodeReason, ViaCommand} from '../cli/base/via.ts'

export default class Eval extends ViaCommand<typeof Eval> {
  static override summary = 'Evaluate an Erlang expression on the node'
  static override description =
    'Evaluate an Erlang expression on the node; without an argument, read it from standard input'
  static override usage = 'eval <expression>'
  static override examples = ["<%= config.bin %> <%= command.id %> 'rabbit:version().'"]
  static override section = 'Operations'
  static override guides = ['cli']
  static override viaReason = runsCodeReason
  static override args = {
    expression: Args.string({multiple: true, description: 'Erlang expression, ending with a full stop'}),
  }

  protected override get toolReadsStdin() {
    return this.args.expression === undefined
  }
}
