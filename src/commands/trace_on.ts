import {ApiCommand} from '../cli/base/api.ts'
import {vhost} from '../cli/parser/flags.ts'
import * as vhosts from '../client/api/vhosts/index.ts'

export default class TraceOn extends ApiCommand<typeof TraceOn> {
  static override summary = 'Enable firehose tracing to amq.rabbitmq.trace in a virtual host'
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
    return `Starting tracing for vhost "${this.flags.vhost}" ...`
  }

  protected override async work() {
    await this.node.assertServing('tracing', 'switches')
    await vhosts.update(this.client, this.flags.vhost, {tracing: true})
    await this.printer.printValue(await this.node.wrapResult(`Trace enabled for vhost ${this.flags.vhost}`))
  }
}
