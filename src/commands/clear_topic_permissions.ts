import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {permissionErrorTexts} from '../cli/errors/error_texts.ts'
import {ifExistsFlag, vhost} from '../cli/parser/flags.ts'
import * as permissions from '../client/api/permissions/index.ts'

export default class ClearTopicPermissions extends ActionCommand<typeof ClearTopicPermissions> {
  static override summary = "Remove a user's topic permissions, for one exchange or for all"
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders alice amq.topic']
  static override section = 'Access Control'
  static override guides = ['access-control']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_topic_permissions'
  static override args = {
    username: Args.string({required: true, description: 'User whose permissions to remove'}),
    exchange: Args.string({description: 'Topic exchange (default: all)'}),
  }
  static override flags = {...vhost, ...ifExistsFlag}
  static override errorTexts = permissionErrorTexts

  protected override banner() {
    const {username, exchange} = this.args
    const where = exchange === undefined ? '' : ` on "${exchange}"`
    return `Clearing topic permissions${where} for user "${username}" in vhost "${this.flags.vhost}" ...`
  }

  protected override async perform() {
    await permissions.clearTopics(this.client, this.flags.vhost, this.args.username, this.args.exchange)
  }
}
