import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {permissionErrorTexts} from '../cli/errors/error_texts.ts'
import {vhost} from '../cli/parser/flags.ts'
import * as permissions from '../client/api/permissions/index.ts'

export default class SetTopicPermissions extends ActionCommand<typeof SetTopicPermissions> {
  static override summary = "Set a user's topic permissions on an exchange"
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders alice amq.topic "^orders\\." ".*"']
  static override section = 'Access Control'
  static override guides = ['access-control']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_topic_permissions'
  static override args = {
    username: Args.string({required: true, description: 'User to grant permissions to'}),
    exchange: Args.string({required: true, description: 'Name of the topic exchange'}),
    write: Args.string({required: true, description: 'Pattern of the routing keys that the user may publish with'}),
    read: Args.string({required: true, description: 'Pattern of the routing keys that the user may bind with'}),
  }
  static override flags = vhost
  static override errorTexts = permissionErrorTexts

  protected override banner() {
    const {username, exchange} = this.args
    return `Setting topic permissions on "${exchange}" for user "${username}" in vhost "${this.flags.vhost}" ...`
  }

  protected override async perform() {
    const {username, ...patterns} = this.args
    await permissions.setTopic(this.client, this.flags.vhost, username, patterns)
  }
}
