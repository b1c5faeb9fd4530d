import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {jsonArg, parseObjectArgument} from '../cli/flags/json_argument.ts'
import * as limits from '../client/api/limits.ts'

export default class SetUserLimits extends ActionCommand<typeof SetUserLimits> {
  static override summary = 'Set per-user limits'
  static override description = 'Set per-user limits; limits that you omit are unchanged'
  static override examples = [`<%= config.bin %> <%= command.id %> alice '{"max-connections":10,"max-channels":100}'`]
  static override section = 'Users'
  static override guides = ['access-control']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_user_limits'
  static override args = {
    username: Args.string({required: true, description: 'User to limit'}),
    definition: jsonArg('Limits as a JSON object: max-connections, max-channels'),
  }

  protected override banner() {
    return `Setting user limits to "${this.args.definition}" for user "${this.args.username}" ...`
  }

  protected override async perform() {
    const definition = await parseObjectArgument(this.client, this.io, this.args.definition, 'The definition of limits')
    await limits.setForUser(this.client, this.args.username, definition)
  }
}
