import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ListCommand} from '../cli/base/list.ts'
import {timeout} from '../cli/parser/flags.ts'
import * as permissions from '../client/api/permissions/index.ts'
import {fields} from '../output/columns.ts'

type Grant = permissions.TopicGrant

export default class ListUserTopicPermissions extends ListCommand<typeof ListUserTopicPermissions, Grant> {
  static override summary = "List a user's topic permissions in all virtual hosts"
  static override description =
    "List a user's topic permissions in all virtual hosts, without column names unless --table-headers is given"
  static override aliases = ['diagnostics:list_user_topic_permissions']
  static override usage = 'list_user_topic_permissions [--no-table-headers] <username>'
  static override examples = ['<%= config.bin %> <%= command.id %> alice']
  static override section = 'Access Control'
  static override guides = ['access-control']
  static override access = 'the administrator tag'
  static override args = {username: Args.string({required: true, description: 'User whose permissions to list'})}
  static override flags = {
    ...timeout,
    // Unlike in all other lists, rabbitmqctl prints no column names here by default.
    'table-headers': Flags.boolean({allowNo: true, default: false, summary: 'Print the column names'}),
  }
  static override columns = fields<Grant>()('vhost', 'exchange', 'write', 'read')
  static override key = ['vhost', 'exchange']

  protected get listing() {
    return {subject: `topic permissions for user "${this.args.username}"`}
  }

  protected override items() {
    return permissions.listTopicsForUser(this.client, this.args.username)
  }
}
