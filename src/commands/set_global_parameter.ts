import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.js'
import {jsonArg, parseJsonArgument} from '../cli/flags/json_argument.js'
import * as parameters from '../client/api/parameters.js'

export default class SetGlobalParameter extends ActionCommand<typeof SetGlobalParameter> {
  static override summary = 'Create or replace a global runtime parameter'
  static override examples = [`<%= config.bin %> <%= command.id %> mqtt_default_vhosts '{"O=client":"orders"}'`]
  static override section = 'Parameters'
  static override guides = ['parameters']
  static override access = 'the policymaker tag'
  static override verifyWith = 'list_global_parameters'
  static override args = {
    name: Args.string({required: true, description: 'Name of the parameter'}),
    value: jsonArg('Value as JSON'),
  }

  protected override banner() {
    return `Setting global runtime parameter "${this.args.name}" to "${this.args.value}" ...`
  }

  protected override async perform() {
    const {name, value} = this.args
    await parameters.setGlobal(this.client, {name, value: await parseJsonArgument(this.io, value)})
  }
}
