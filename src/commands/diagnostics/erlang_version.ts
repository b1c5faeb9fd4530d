import * as Flags from '@oclif/core/flags'
import {StatusCommand} from '../../cli/base/status.ts'
import {timeout} from '../../cli/parser/flags.ts'
import * as overview from '../../client/api/overview.ts'
import {MissingFromApi} from '../../lib/errors.ts'

export default class ErlangVersion extends StatusCommand<typeof ErlangVersion> {
  static override summary = 'Print the Erlang/OTP version of the node'
  static override usage = 'erlang_version'
  static override examples = ['<%= config.bin %> <%= command.id %> --details']
  static override guides = ['monitoring', 'which-erlang']
  static override access = 'the management tag'
  static override flags = {
    details: Flags.boolean({summary: 'Print the full version text of the runtime'}),
    offline: Flags.boolean({
      summary: 'Not supported: rmqctl does not run on Erlang',
    }),
    ...timeout,
  }

  protected override async prepare() {
    if (!this.flags.offline) await super.prepare()
  }

  protected override banner() {
    if (this.flags.offline) return 'CLI Erlang/OTP version ...'
    return `Asking node ${this.flags.node} for its Erlang/OTP version...`
  }

  protected override async work() {
    if (this.flags.offline)
      throw new MissingFromApi('rmqctl does not run on Erlang, so it has no local Erlang version', 'omit --offline')
    await this.node.assertServing('the version of Erlang/OTP')
    const {erlang_version, erlang_full_version} = await overview.getRuntime(this.client)
    return this.printer.printMessage(this.flags.details ? erlang_full_version : `Erlang/OTP ${erlang_version}`)
  }
}
