import {ActionCommand} from '../cli/base/action.ts'
import {jsonArg, parseObjectArgument} from '../cli/flags/json_argument.ts'
import {vhost} from '../cli/parser/flags.ts'
import * as limits from '../client/api/limits.ts'

export default class SetVhostLimits extends ActionCommand<typeof SetVhostLimits> {
  static override summary = 'Set the limits of a virtual host'
  static override description = 'Replace the limits of a virtual host'
  static override examples = [
    `<%= config.bin %> <%= command.id %> --vhost orders '{"max-connections":100,"max-queues":50}'`,
  ]
  static override section = 'Virtual hosts'
  static override guides = ['vhosts']
  static override access =
    'the policymaker tag and access to the virtual host; from 4.3.8 and 4.4.1 on the administrator tag'
  static override verifyWith = 'list_vhost_limits'
  static override args = {
    definition: jsonArg('Limits as a JSON object: max-connections, max-queues'),
  }
  static override flags = vhost

  protected override banner() {
    return `Setting vhost limits to "${this.args.definition}" for vhost "${this.flags.vhost}" ...`
  }

  protected override async perform() {
    const definition = await parseObjectArgument(this.client, this.io, this.args.definition, 'The definition of limits')
    await limits.setForVhost(this.client, this.flags.vhost, definition)
  }
}
