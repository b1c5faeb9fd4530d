import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {jsonArg, parseJsonArgument} from '../cli/flags/json_argument.ts'
import * as parameters from '../client/api/parameters.ts'
import {rejectionError} from '../client/broker_errors.ts'
import {translateStatus} from '../lib/errors.ts'
import {redactForBanner} from '../lib/redact.ts'

export default class SetGlobalParameter extends ActionCommand<typeof SetGlobalParameter> {
  static override summary = 'Create or replace a global runtime parameter'
  static override examples = [`<%= config.bin %> <%= command.id %> mqtt_default_vhosts '{"O=client":"orders"}'`]
  static override section = 'Parameters'
  static override guides = ['parameters']
  static override access =
    'the policymaker tag; from 4.3.8 and 4.4.1 on the administrator tag for the parameters of RabbitMQ itself, such as cluster_name and mqtt_default_vhosts'
  static override verifyWith = 'list_global_parameters'
  static override args = {
    name: Args.string({required: true, description: 'Name of the parameter'}),
    value: jsonArg('Value as JSON'),
  }

  protected override banner() {
    return `Setting global runtime parameter "${this.args.name}" to "${redactForBanner(String(this.args.value))}" ...`
  }

  protected override async perform() {
    const {name, value} = this.args
    await parameters
      .setGlobal(this.client, {name, value: await parseJsonArgument(this.client, this.io, value)})
      .catch(translateStatus({400: ({reason, cause}) => rejectionError(reason, cause)}))
  }
}
