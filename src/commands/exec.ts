import * as Args from '@oclif/core/args'
import {ViaCommand} from '../cli/base/via.ts'
import {offlineFlag} from '../cli/flags/node_flags.ts'

export default class Exec extends ViaCommand<typeof Exec> {
  static override summary = "Evaluate an Elixir expression in the node's CLI tool"
  static override usage = 'exec <expression> [--offline]'
  static override examples = ["<%= config.bin %> <%= command.id %> '1 + 1' --offline"]
  static override section = 'Operations'
  static override guides = ['cli']
  static override viaReason = 'it needs an Elixir runtime, which rmqctl does not have'
  static override args = {expression: Args.string({required: true, description: 'Elixir expression'})}
  static override flags = offlineFlag
}
