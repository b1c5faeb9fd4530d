import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.ts'
import {pairsFlag, parsePairs} from '../cli/flags/pairs.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import {UsageError} from '../lib/errors.ts'
import {describeExchange} from '../operations/diagnostics/exchange.ts'
import {exchangeDescriptionToJson, formatExchangeDescription} from '../operations/diagnostics/exchange_text.ts'
import {fromJson} from '../output/columns.ts'

export default class DescribeExchange extends ApiCommand<typeof DescribeExchange> {
  static override isExtension = true
  static override summary = 'Show where an exchange routes messages'
  static override description =
    'Show where an exchange routes messages, as a tree through bindings and alternate exchanges down to the queues. With --routing-key or --header, show only the routes of such a message. Nothing is published'
  static override usage = 'describe_exchange <exchange> [--routing-key <key>] [--header <name=value> ...]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --vhost orders events',
    '<%= config.bin %> <%= command.id %> --vhost orders events --routing-key invoice.paid --header region=eu',
  ]
  static override section = 'Exchanges and bindings'
  static override guides = ['exchanges']
  static override access = 'the management tag and access to the virtual host'
  static override args = {
    exchange: Args.string({required: true, description: 'Name of the exchange; amq.default for the default exchange'}),
  }
  static override flags = {
    ...vhost,
    'routing-key': Flags.string({helpValue: '<key>', summary: 'Routing key of the message (default: any)'}),
    header: pairsFlag(
      'Header of the message, such as region=eu; parsed as JSON if valid, otherwise a string; can be repeated',
    ),
    ...timeout,
  }
  static override effect = 'read' as const

  protected override validate() {
    if (this.flags.header?.some((pair) => /^B?CC=/.test(pair)))
      throw new UsageError('the headers CC and BCC are not supported: try each of their keys with --routing-key')
  }

  protected override async work() {
    const {vhost, 'routing-key': routingKey, header} = this.flags
    const isAnyMessage = routingKey === undefined && header === undefined
    const messages = isAnyMessage ? {} : {routingKey, headers: await parsePairs('header', header)}
    const description = await describeExchange(this.client, vhost, this.args.exchange, messages)
    await this.printer.printResult({
      lines: formatExchangeDescription(description, this.io.options.isAscii),
      object: fromJson(exchangeDescriptionToJson(description)),
      rows: description.queues.map(({name, routed, outage = ''}) => Object.entries({queue: name, routed, outage})),
    })
  }
}
