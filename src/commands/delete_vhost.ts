import * as Args from '@oclif/core/args'
import {RemovalCommand} from '../cli/base/removal.ts'
import {bulkFlags, ifExistsFlag} from '../cli/parser/flags.ts'
import {vhostColumns} from '../cli/views/vhosts.ts'
import {listNamedVhosts} from '../client/api/lookup.ts'
import * as queues from '../client/api/queues/index.ts'
import * as vhosts from '../client/api/vhosts/index.ts'
import type {HttpClient} from '../client/http/client.ts'
import {formatCount, formatQuantity} from '../lib/numbers.ts'
import {countOf, sumOf} from '../model/queue_counts.ts'

export default class DeleteVhost extends RemovalCommand<typeof DeleteVhost, vhosts.Vhost> {
  static override summary = 'Delete a virtual host and everything in it'
  static override examples = ['<%= config.bin %> <%= command.id %> orders']
  static override section = 'Virtual hosts'
  static override guides = ['vhosts']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_vhosts'
  static override args = {vhost: Args.string({required: true, description: 'Virtual host to delete'})}
  static override flags = {...ifExistsFlag, ...bulkFlags}

  static override columns = vhostColumns
  static override defaultColumns = ['name', 'description']
  static override wording = {one: 'virtual host', many: 'virtual hosts', verb: 'delete', done: 'deleted'}

  protected readonly targets = {
    list: (fields: string[]) => vhosts.list(this.client, fields),
    listNamed: (fields: string[], names: readonly string[]) => listNamedVhosts(this.client, names, fields),
    isProtected: ({name}: vhosts.Vhost) => name === '/',
    describeLoss: async (items: readonly vhosts.Vhost[]) => {
      const names = new Set(items.map(({name}) => name))
      const lost = (await queues.list(this.client, undefined, ['vhost', 'name', 'messages'], {source: 'queue'})).filter(
        ({vhost}) => names.has(vhost),
      )
      const total = sumOf(lost.map((queue) => countOf(queue)))
      const messages = total === 'unknown' ? 'an unknown number of messages' : formatQuantity(total, 'message')
      return lost.length > 0 ? `Affected queues: ${formatCount(lost.length)}, with ${messages}.` : undefined
    },
    remove: ({name}: vhosts.Vhost, client: HttpClient) => vhosts.remove(client, name),
  }

  protected override banner() {
    return `Deleting vhost "${this.args.vhost}" ...`
  }

  protected override async perform() {
    await vhosts.remove(this.client, this.args.vhost)
  }
}
