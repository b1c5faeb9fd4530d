import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {userErrorTexts} from '../cli/errors/error_texts.ts'
import * as users from '../client/api/users/index.ts'
import {describeMistakenTags} from '../model/user_tags.ts'

export default class SetUserTags extends ActionCommand<typeof SetUserTags> {
  static override summary = 'Set the tags of a user'
  static override description = 'Replace the tags of a user; omit the tags to clear them'
  static override usage = 'set_user_tags <username> <tag> [...]'
  static override examples = ['<%= config.bin %> <%= command.id %> alice monitoring policymaker']
  static override section = 'Users'
  static override guides = ['management', 'access-control']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_users'
  static override args = {
    username: Args.string({required: true, description: 'User whose tags to set'}),
    tag: Args.string({
      multiple: true,
      description: 'Tags, such as management, policymaker, monitoring or administrator',
    }),
  }
  static override errorTexts = userErrorTexts

  protected override banner() {
    return `Setting tags for user "${this.args.username}" to [${this.args.tag?.join(', ') ?? ''}] ...`
  }

  protected override async perform() {
    await this.node.prefetch()
    const {username, tag: tags = []} = this.args
    await users.setTags(this.client, username, tags)
    for (const note of describeMistakenTags(username, tags)) this.io.hint(note)
  }
}
