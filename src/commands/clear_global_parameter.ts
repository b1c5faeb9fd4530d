import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {ifExistsFlag} from '../cli/parser/flags.ts'
import * as parameters from '../client/api/parameters.ts'

export default class ClearGlobalParameter extends ActionCommand<typeof ClearGlobalParameter> {
  static override summary = 'Delete a global runtime parameter'
  static override examples = ['<%= config.bin %> <%= command.id %> mqtt_default_vhosts']
  static override section = 'Parameters'
  static override guides = ['parameters']
  static override access =
    'the policymaker tag; from 4.3.8 and 4.4.1 on the administrator tag for the parameters of RabbitMQ itself, such as cluster_name and mqtt_default_vhosts'
  static override verifyWith = 'list_global_parameters'
  static override args = {name: Args.string({required: true, description: 'Name of the parameter to delete'})}
  static override flags = ifExistsFlag

  protected override banner() {
    return `Clearing global runtime parameter "${this.args.name}" ...`
  }

  protected override async perform() {
    await parameters.clearGlobal(this.client, this.args.name)
  }
}
