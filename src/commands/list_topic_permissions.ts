import {ListCommand} from '../cli/base/list.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import * as permissions from '../client/api/permissions/index.ts'
import {fields} from '../output/columns.ts'

export default class ListTopicPermissions extends ListCommand<typeof ListTopicPermissions, permissions.TopicGrant> {
  static override summary = 'List the topic permissions in a virtual host'
  static override aliases = ['diagnostics:list_topic_permissions']
  static override usage = 'list_topic_permissions [--vhost <vhost>] [--no-table-headers]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders']
  static override section = 'Access Control'
  static override guides = ['access-control']
  static override access = 'the administrator tag'
  static override flags = {...vhost, ...timeout}
  static override columns = fields<permissions.TopicGrant>()('user', 'exchange', 'write', 'read')
  static override key = ['user', 'exchange']

  protected get listing() {
    return {subject: 'topic permissions', vhost: `"${this.flags.vhost}"`}
  }

  protected override items(_fields: string[], vhost: string | undefined) {
    return vhost === undefined ? permissions.listTopics(this.client) : permissions.listTopicsInVhost(this.client, vhost)
  }
}
