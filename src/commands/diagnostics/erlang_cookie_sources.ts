import {BaseCommand} from '../../cli/base/base.ts'
import {timeout} from '../../cli/parser/flags.ts'
import {findCookieSources, formatCookieSources, toCookieSourceTerms} from '../../cli/views/cookie_sources.ts'
import {termMap} from '../../lib/erlang/term.ts'
import {bold} from '../../output/io.ts'

export default class ErlangCookieSources extends BaseCommand<typeof ErlangCookieSources> {
  static override summary = 'Show where the RabbitMQ CLI tools look for the Erlang cookie on this machine'
  static override description =
    'Show where the RabbitMQ CLI tools look for the Erlang cookie on this machine. This does not contact a broker, and rmqctl itself needs no cookie'
  static override section = 'Configuration and Environment'
  static override guides = ['cli#erlang-cookie', 'clustering#erlang-cookie']
  static override flags = timeout
  static override effect = 'read' as const
  static override access = 'no broker'

  protected override banner() {
    return 'Listing Erlang cookie sources used by CLI tools...'
  }

  protected override async work() {
    const sources = findCookieSources(this.flags['erlang-cookie'], this.context.env)
    if (this.printer.isObjectFormat) return this.printer.printValue(termMap(toCookieSourceTerms(sources)))
    const lines = formatCookieSources(sources, bold(this.io.stdout))
    if (this.printer.formatterName === 'string') for (const line of lines) await this.printer.printValue(line)
    else await this.printer.printValue(lines)
  }
}
