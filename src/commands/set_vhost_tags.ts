import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {nodeSupports} from '../client/api/versions.ts'
import * as vhosts from '../client/api/vhosts/index.ts'
import {compareBytes} from '../lib/byte_order.ts'

export default class SetVhostTags extends ActionCommand<typeof SetVhostTags> {
  static override summary = 'Set the tags of a virtual host'
  static override description = 'Replace the tags of a virtual host; omit the tags to clear them'
  static override usage = 'set_vhost_tags <vhost> <tag> [...]'
  static override examples = ['<%= config.bin %> <%= command.id %> orders production eu']
  static override section = 'Virtual hosts'
  static override guides = ['vhosts']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_vhosts name tags'
  static override args = {
    vhost: Args.string({required: true, description: 'Virtual host whose tags to set'}),
    tag: Args.string({multiple: true, description: 'Tags to set'}),
  }
  static override errorTexts = {
    VhostNotFound: (vhost: string) => ({
      text: `Virtual host "${vhost}" does not exist`,
      exit: 'dataError' as const,
      // "does not exists" is a typo in rabbitmqctl.
      json: `Virtual host "${vhost}" does not exists`,
    }),
  }

  protected override banner() {
    return `Setting tags for virtual host "${this.args.vhost}" to [${this.args.tag?.join(', ') ?? ''}] ...`
  }

  protected override async perform() {
    const {vhost, tag: tags = []} = this.args
    const isSorted = tags.length > 1 && (await nodeSupports(this.client, 'cliSortsVhostTags'))
    await vhosts.update(this.client, vhost, {tags: isSorted ? [...new Set(tags)].sort(compareBytes) : tags})
  }
}
