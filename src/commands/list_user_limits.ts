import * as Flags from '@oclif/core/flags'
import {ListCommand} from '../cli/base/list.ts'
import {stringifiedColumn} from '../cli/views/stringified.ts'
import * as limits from '../client/api/limits.ts'
import {propertyList} from '../lib/erlang/term.ts'
import {stringify} from '../lib/json.ts'
import {fields} from '../output/columns.ts'

export default class ListUserLimits extends ListCommand<typeof ListUserLimits, limits.UserLimits> {
  static override summary = 'Print the limits of one user, or list those of all users'
  static override aliases = ['diagnostics:list_user_limits']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --user alice',
    '<%= config.bin %> <%= command.id %> --global',
  ]
  static override section = 'Users'
  static override guides = ['access-control']
  static override access =
    "the management tag; from 4.2.9 and 4.3.3 on the monitoring tag to see other users' limits, and the administrator tag for --global"
  static override flags = {
    user: Flags.string({
      default: 'guest',
      helpValue: '<username>',
      summary: 'User whose limits to print (default: guest)',
    }),
    global: Flags.boolean({summary: 'List the limits of all users'}),
  }
  static override columns = {...fields<limits.UserLimits>()('user'), limits: stringifiedColumn('limits')}
  static override key = 'user'

  protected get listing() {
    return this.flags.global
      ? {subject: 'limits for all users', emptySubject: 'limits for any user'}
      : {subject: `limits for user "${this.flags.user}"`}
  }

  protected override async work() {
    if (this.flags.global) return super.work()
    const userLimits = await limits.getForUser(this.client, this.flags.user)
    if (this.printer.isPlain) return this.printer.printValue(await this.node.wrapResult(propertyList(userLimits)))
    await this.printer.printValue(stringify(userLimits))
  }

  protected override items() {
    return limits.listForUsers(this.client)
  }
}
