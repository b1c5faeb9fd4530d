import * as Args from '@oclif/core/args'
import {runsCodeReason, ViaCommand} from '../cli/base/via.ts'

export default class EvalFile extends ViaCommand<typeof EvalFile> {
  static override summary = 'Evaluate a file of Erlang expressions on the node'
  static override usage = 'eval_file <file path>'
  static override examples = ['<%= config.bin %> <%= command.id %> /tmp/check.erl']
  static override section = 'Operations'
  static override guides = ['cli']
  static override viaReason = runsCodeReason
  static override args = {file: Args.string({required: true, description: "Path of the file on the node's machine"})}
}
