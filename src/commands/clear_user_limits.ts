import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {ifExistsFlag} from '../cli/parser/flags.ts'
import * as limits from '../client/api/limits.ts'

export default class ClearUserLimits extends ActionCommand<typeof ClearUserLimits> {
  static override summary = 'Remove one limit or all limits of a user'
  static override usage = 'clear_user_limits <username> <limit_type> | all'
  static override examples = [
    '<%= config.bin %> <%= command.id %> alice max-connections',
    '<%= config.bin %> <%= command.id %> alice all',
  ]
  static override section = 'Users'
  static override guides = ['access-control']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_user_limits'
  static override args = {
    username: Args.string({required: true, description: 'User whose limits to remove'}),
    limit_type: Args.string({required: true, description: 'Limit to remove: max-connections, max-channels or all'}),
  }
  static override flags = ifExistsFlag

  protected override banner() {
    const {username, limit_type: limit} = this.args
    return `Clearing ${limit === 'all' ? 'all limits' : `"${limit}" limit`} for user "${username}" ...`
  }

  protected override async perform() {
    await limits.clearForUser(this.client, this.args.username, this.args.limit_type)
  }
}
