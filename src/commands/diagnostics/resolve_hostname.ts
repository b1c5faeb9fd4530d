import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {BaseCommand} from '../../cli/base/base.ts'
import {qualifyNodeName} from '../../config/node_name.ts'
import {UsageError} from '../../lib/errors.ts'
import {lookUpAddresses} from '../../operations/diagnostics/connectivity/network.ts'

export default class ResolveHostname extends BaseCommand<typeof ResolveHostname> {
  static override summary = 'Resolve a host name to its addresses'
  static override usage = 'resolve_hostname <hostname> [--address-family <ipv4 | ipv6>]'
  static override examples = ['<%= config.bin %> <%= command.id %> mq1.example.com --offline']
  static override section = 'Configuration and Environment'
  static override guides = ['networking']
  static override limitation = 'without --via, this machine resolves the name, and -n needs --offline'
  static override access = 'no broker'
  static override args = {hostname: Args.string({required: true, description: 'Host name to resolve'})}
  static override flags = {
    'address-family': Flags.string({
      char: 'a',
      default: 'IPv4',
      helpValue: '<family>',
      summary: 'Address family: ipv4 or ipv6 (default: ipv4)',
    }),
    offline: Flags.boolean({summary: 'Resolve the name on this machine, even if --via is set'}),
  }
  static override effect = 'read' as const

  protected override validate() {
    const family = this.flags['address-family']
    if (!/^(inet[46]?|ipv[46]|IPv[46])$/.test(family))
      throw UsageError.badArgument(`unsupported IP address family ${family}. Valid values are: ipv4, ipv6`)
  }

  /** Without --offline, --via resolves the name. This machine stands in only if no node is named. */
  override async run() {
    if (this.flags.offline) return super.run()
    const reason = 'the management API cannot resolve a host name on a node (--offline resolves it on this machine)'
    const call = await this.via.plan(reason).catch((error) => {
      if (this.flags.node !== undefined) throw error
    })
    await (call ? this.via.run(call) : super.run())
  }

  protected override banner() {
    return `Resolving hostname ${this.args.hostname} to ${this.flags['address-family']} addresses...`
  }

  protected override async work() {
    const {'address-family': family, offline} = this.flags
    if (!offline)
      this.io.warn(
        'Warning: the management API cannot resolve a host name on a node; this machine resolves it instead.',
      )
    const node = qualifyNodeName(this.flags.node ?? (this.context.env.RABBITMQ_NODENAME || 'rabbit'))
    const {hostname} = this.args
    const addresses = await lookUpAddresses(hostname, family.endsWith('6') ? 6 : 4)
    if (addresses.length === 0) {
      const message = 'Hostname does not resolve (resolution failed with an nxdomain)'
      throw await this.printer.createError(message, {result: 'error', node, message}, 'dataError')
    }
    await this.printer.printMessage(addresses.join('\n'), {
      result: 'ok',
      node,
      hostname,
      address_family: family,
      addresses,
    })
  }
}
