import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ActionCommand} from '../cli/base/action.ts'
import {assertQueueType, defaultQueueTypeFlag} from '../cli/flags/queue_types.ts'
import {parseTags} from '../client/api/session/index.ts'
import * as vhosts from '../client/api/vhosts/index.ts'

export default class AddVhost extends ActionCommand<typeof AddVhost> {
  static override summary = 'Create a virtual host'
  static override description =
    'Create a virtual host. An existing one is left unchanged. Your user gets all permissions in a new one, except in compatibility mode or with RMQCTL_KEEP_CREATOR_PERMISSIONS=false'
  static override usage =
    'add_vhost <vhost> [--description <description> --tags "<tag1>,<tag2>,<...>" --default-queue-type <quorum|classic|stream>]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> orders --description "Order intake" --default-queue-type quorum',
  ]
  static override section = 'Virtual hosts'
  static override guides = ['vhosts']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_vhosts'
  static override args = {vhost: Args.string({required: true, description: 'Name of the virtual host'})}
  static override flags = {
    description: Flags.string({
      char: 'd',
      default: '',
      helpValue: '<description>',
      summary: 'Description of the virtual host',
    }),
    tags: Flags.string({default: '', helpValue: '<tags>', summary: 'Comma-separated tags'}),
    ...defaultQueueTypeFlag,
  }

  protected override validate() {
    assertQueueType(this.flags['default-queue-type'])
  }

  protected override banner() {
    return `Adding vhost "${this.args.vhost}" ...`
  }

  protected override async perform() {
    const {description, tags, 'default-queue-type': type} = this.flags
    await vhosts.create(this.client, this.args.vhost, {
      description,
      tags: parseTags(tags),
      ...(type && {default_queue_type: type}),
    })
  }
}
