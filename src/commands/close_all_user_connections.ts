import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {prepareCloseReason} from '../cli/flags/close_reason.ts'
import * as connections from '../client/api/connections/index.ts'

export default class CloseAllUserConnections extends ActionCommand<typeof CloseAllUserConnections> {
  static override summary = 'Close all connections of a user'
  static override examples = [`<%= config.bin %> <%= command.id %> alice 'the password has changed'`]
  static override section = 'Operations'
  static override guides = ['connections']
  static override access = 'the administrator tag'
  static override isForAllVhosts = true
  static override verifyWith = 'list_connections'
  static override args = {
    username: Args.string({required: true, description: 'User whose connections to close'}),
    explanation: Args.string({required: true, description: 'Reason to send to the clients'}),
  }

  protected override banner() {
    return `Closing connections of user ${this.args.username}, reason: ${this.args.explanation}...`
  }

  protected override async perform() {
    const reason = await prepareCloseReason(this.client, this.args.explanation)
    await connections.closeForUser(this.client, this.args.username, reason)
  }
}
