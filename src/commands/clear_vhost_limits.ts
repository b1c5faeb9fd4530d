import {ActionCommand} from '../cli/base/action.ts'
import {ifExistsFlag, vhost} from '../cli/parser/flags.ts'
import * as limits from '../client/api/limits.ts'

export default class ClearVhostLimits extends ActionCommand<typeof ClearVhostLimits> {
  static override summary = 'Remove the limits of a virtual host'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders']
  static override section = 'Virtual hosts'
  static override guides = ['vhosts']
  static override access =
    'the policymaker tag and access to the virtual host; from 4.3.8 and 4.4.1 on the administrator tag'
  static override verifyWith = 'list_vhost_limits'
  static override flags = {...vhost, ...ifExistsFlag}

  protected override banner() {
    return `Clearing vhost "${this.flags.vhost}" limits ...`
  }

  protected override async perform() {
    await limits.clearForVhost(this.client, this.flags.vhost)
  }
}
