import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {ifExistsFlag, vhost} from '../cli/parser/flags.ts'
import * as parameters from '../client/api/parameters.ts'

export default class ClearParameter extends ActionCommand<typeof ClearParameter> {
  static override summary = 'Delete a runtime parameter of a component'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders federation-upstream eu']
  static override section = 'Parameters'
  static override guides = ['parameters']
  static override access =
    'the policymaker tag and access to the virtual host; from 4.3.8 and 4.4.1 on the administrator tag for operator_policy and vhost-limits'
  static override verifyWith = 'list_parameters'
  static override args = {
    component_name: Args.string({required: true, description: 'Component, for example federation-upstream or shovel'}),
    name: Args.string({required: true, description: 'Name of the parameter to delete'}),
  }
  static override flags = {...vhost, ...ifExistsFlag}

  protected override banner() {
    const {component_name: component, name} = this.args
    return `Clearing runtime parameter "${name}" for component "${component}" on vhost "${this.flags.vhost}" ...`
  }

  protected override async perform() {
    const {component_name: component, name} = this.args
    await parameters.clear(this.client, {vhost: this.flags.vhost, component, name})
  }
}
