import {ApiCommand} from '../cli/base/api.ts'
import {vhost} from '../cli/parser/flags.ts'
import * as vhosts from '../client/api/vhosts/index.ts'

export default class TraceOff extends ApiCommand<typeof TraceOff> {
  static override summary = 'Disable firehose tracing in a virtual host'
  static override description =
    'Disable firehose tracing in a virtual host, on the serving node. Each node has its own setting'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders']
  static override section = 'Virtual hosts'
  static override guides = ['firehose', 'vhosts']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_vhosts name tracing'
  static override strict = false
  static override flags = vhost
  static override effect = 'write' as const
  static override actsOnNode = true

  protected override banner() {
    return `Stopping tracing for vhost "${this.flags.vhost}" ...`
  }

  protected override async work() {
    await this.node.assertServing('tracing', 'switches')
    await vhosts.update(this.client, this.flags.vhost, {tracing: false})
    await this.node.noteOwnSetting('tracing')
    await this.printer.printValue(await this.node.wrapResult(`Trace disabled for vhost ${this.flags.vhost}`))
  }
}
