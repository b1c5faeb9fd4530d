import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ActionCommand} from '../cli/base/action.ts'
import {assertQueueType, defaultQueueTypeFlag} from '../cli/flags/queue_types.ts'
import {parseTags} from '../client/api/session/index.ts'
import * as vhosts from '../client/api/vhosts/index.ts'
import {UsageError} from '../lib/errors.ts'

export default class UpdateVhostMetadata extends ActionCommand<typeof UpdateVhostMetadata> {
  static override summary = 'Change the description, tags, default queue type or protection of a virtual host'
  static override description =
    'Change the description, tags, default queue type or deletion protection of a virtual host; everything else stays unchanged'
  static override usage =
    'update_vhost_metadata <vhost> [--description=<description>] [--tags="<tag1>,<tag2>,<...>"] [--default-queue-type=<quorum|classic|stream>] [--protected-from-deletion=<true|false>]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> orders --description "Order intake" --default-queue-type quorum',
  ]
  static override section = 'Virtual hosts'
  static override guides = ['vhosts']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_vhosts name description tags default_queue_type'
  static override args = {vhost: Args.string({required: true, description: 'Name of the virtual host'})}
  static override flags = {
    description: Flags.string({char: 'd', helpValue: '<description>', summary: 'Description of the virtual host'}),
    tags: Flags.string({helpValue: '<tags>', summary: 'Comma-separated tags'}),
    ...defaultQueueTypeFlag,
    'protected-from-deletion': Flags.boolean({
      allowNo: true,
      summary: 'Protect the virtual host from deletion (from RabbitMQ 4.0.6 on); =false removes the protection',
    }),
  }

  protected override validate() {
    const {description, tags, 'default-queue-type': type, 'protected-from-deletion': isProtected} = this.flags
    const values = [description, tags, type, isProtected]
    if (values.every((each) => each === undefined)) throw UsageError.notEnoughArguments()
    assertQueueType(type)
  }

  protected override banner() {
    return `Updating metadata of vhost "${this.args.vhost}" ...`
  }

  protected override async perform() {
    const {description, tags, 'default-queue-type': type, 'protected-from-deletion': isProtected} = this.flags
    const metadata = {
      ...(description !== undefined && {description}),
      ...(tags !== undefined && {tags: parseTags(tags)}),
      ...(type !== undefined && {default_queue_type: type}),
    }
    await vhosts.updateMetadata(this.client, this.args.vhost, metadata, isProtected)
  }
}
