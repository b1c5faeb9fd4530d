import * as Args from '@oclif/core/args'
import {ActionCommand} from '../../cli/base/action.ts'
import {ifExistsFlag, vhost} from '../../cli/parser/flags.ts'
import * as superStreams from '../../client/api/streams/super_streams.ts'
import {nodeSupports} from '../../client/api/versions.ts'
import {NoSuchObject} from '../../lib/errors.ts'

export default class DeleteSuperStream extends ActionCommand<typeof DeleteSuperStream> {
  static override summary = 'Delete a super stream: its exchange and the stream of each partition'
  static override usage = 'delete_super_stream <name> [--vhost <vhost>]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders invoices']
  static override section = 'Stream plugin'
  static override guides = ['streams']
  static override limitation = 'this takes several requests; if one fails, the error names what is left'
  static override access = 'the management tag and permission to configure what it deletes'
  static override verifyWith = 'list_queues'
  static override args = {name: Args.string({required: true, description: 'Name of the super stream'})}
  static override flags = {...vhost, ...ifExistsFlag}

  protected override async banner() {
    const isExperimental = !(await nodeSupports(this.client, 'cliStableSuperStreams'))
    return `Deleting a super stream${isExperimental ? ' (experimental feature)' : ''}...`
  }

  protected override async perform() {
    const {name} = this.args
    if (await superStreams.remove(this.client, this.flags.vhost, name)) return `Super stream ${name} has been deleted`
    throw new NoSuchObject('stream_not_found', 'software', {layout: 'block'})
  }
}
