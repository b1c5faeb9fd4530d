import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ActionCommand} from '../cli/base/action.ts'
import {declarationFlags, parsePairs} from '../cli/flags/pairs.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import {declare} from '../operations/definitions/apply/declare.ts'
import {exchange} from '../operations/definitions/kinds/exchanges.ts'

export default class DeclareExchange extends ActionCommand<typeof DeclareExchange> {
  static override isExtension = true
  static override summary = 'Create an exchange'
  static override description =
    'Create an exchange. If it exists with the same properties, nothing is changed. If the properties differ, the command fails and lists them'
  static override usage = 'declare_exchange <exchange> [--type <type>] [--argument <name=value> ...]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders --type topic events']
  static override section = 'Exchanges and bindings'
  static override guides = ['exchanges']
  static override access = 'the management tag and permission to configure the exchange'
  static override verifyWith = 'list_exchanges'
  static override args = {exchange: Args.string({required: true, description: 'Name of the exchange to create'})}
  static override flags = {
    ...vhost,
    type: Flags.string({
      default: 'direct',
      helpValue: '<type>',
      summary: 'Exchange type: direct, fanout, topic, headers or a plugin type (default: direct)',
    }),
    ...declarationFlags,
    internal: Flags.boolean({summary: 'Accept messages only from other exchanges'}),
    ...timeout,
  }

  protected override banner() {
    return `Declaring exchange '${this.args.exchange}' in vhost '${this.flags.vhost}' ...`
  }

  protected override async perform() {
    const {vhost, type, transient, 'auto-delete': autoDelete, internal, argument} = this.flags
    const desired = exchange.normalize({
      vhost,
      name: this.args.exchange,
      type,
      durable: !transient,
      auto_delete: autoDelete,
      internal,
      arguments: await parsePairs('argument', argument),
    })
    return (await declare(this.client, exchange, desired)) ? 'The exchange was created' : 'The exchange already exists'
  }
}
