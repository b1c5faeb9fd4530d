import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {jsonArg, parseJsonArgument} from '../cli/flags/json_argument.ts'
import {vhost} from '../cli/parser/flags.ts'
import * as parameters from '../client/api/parameters.ts'
import {suggestComponentPlugin, UnknownComponent} from '../client/broker_errors.ts'
import {redactForBanner} from '../lib/redact.ts'

export default class SetParameter extends ActionCommand<typeof SetParameter> {
  static override summary = 'Create or replace a runtime parameter of a component'
  static override examples = [
    `<%= config.bin %> <%= command.id %> --vhost orders federation-upstream eu '{"uri":"amqps://eu.example.com"}'`,
  ]
  static override section = 'Parameters'
  static override guides = ['parameters']
  static override access =
    'the policymaker tag and access to the virtual host; from 4.3.8 and 4.4.1 on the administrator tag for operator_policy and vhost-limits'
  static override verifyWith = 'list_parameters'
  static override args = {
    component_name: Args.string({required: true, description: 'Component, for example federation-upstream or shovel'}),
    name: Args.string({required: true, description: 'Name of the parameter'}),
    value: jsonArg('Value as JSON'),
  }
  static override flags = vhost

  protected override banner() {
    const {component_name: component, name, value} = this.args
    return `Setting runtime parameter "${name}" for component "${component}" to "${redactForBanner(String(value))}" in vhost "${this.flags.vhost}" ...`
  }

  protected override async perform() {
    const {component_name: component, name} = this.args
    const value = await parseJsonArgument(this.client, this.io, this.args.value)
    await parameters.set(this.client, {vhost: this.flags.vhost, component, name, value}).catch((error) => {
      const advice = error instanceof UnknownComponent && suggestComponentPlugin(error.subject)
      if (advice) this.io.warn(advice)
      throw error
    })
  }
}
