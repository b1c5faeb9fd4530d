import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../../cli/base/api.ts'
import {mirroringPolicyColumns} from '../../cli/flags/policies.ts'
import {vhost} from '../../cli/parser/flags.ts'
import * as matching from '../../client/api/policies/matching.ts'
import {objectNotFoundError, QueueNotFound} from '../../client/broker_errors.ts'
import {TermMap, termMap} from '../../lib/erlang/term.ts'
import {ignoreError, ToolError} from '../../lib/errors.ts'
import {toRow} from '../../output/columns.ts'

export default class ListPoliciesThatMatch extends ApiCommand<typeof ListPoliciesThatMatch> {
  static override summary = 'List the policies that match a queue or an exchange, starting with the one that applies'
  static override usage = 'list_policies_that_match [--object-type <type>] <name>'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders --object-type exchange invoices']
  static override section = 'Policies'
  static override guides = ['parameters']
  static override limitation =
    'policies with the same priority are sorted by name, after the one that applies; patterns with backreferences, recursion or possessive quantifiers are rejected'
  static override access = 'the management tag and access to the virtual host'
  static override args = {name: Args.string({required: true, description: 'Name of the queue or exchange'})}
  static override flags = {
    ...vhost,
    'object-type': Flags.string({
      default: 'queue',
      helpValue: '<queue | exchange>',
      summary: 'Type of the object: queue or exchange (default: queue)',
    }),
  }
  static override defaultFormatter = 'pretty_table' as const
  static override effect = 'read' as const

  protected override banner() {
    return `Listing policies that match ${this.flags['object-type']} '${this.args.name}' in vhost '${this.flags.vhost}' ...`
  }

  protected override emptyText() {
    return `No policies that match ${this.flags['object-type']} '${this.args.name}' in vhost '${this.flags.vhost}'.`
  }

  protected override async work() {
    const policies = await this.#policies().catch(ignoreError(QueueNotFound))
    if (!policies) {
      if (!this.printer.isObjectFormat) throw objectNotFoundError()
      return this.printer.printValue(
        termMap({message: 'object (queue, exchange) not found', policies: [], result: 'error'}),
      )
    }
    const rows = policies.map((policy) => toRow(mirroringPolicyColumns, Object.keys(mirroringPolicyColumns), policy))
    if (this.printer.isObjectFormat)
      await this.printer.printValue(termMap({policies: rows.map((row) => new TermMap(row)), result: 'ok'}))
    else if (rows.length > 0) await this.printer.printRows(rows)
    else await this.printer.printValue([])
  }

  #policies() {
    const {vhost, 'object-type': type} = this.flags
    if (type === 'queue') return matching.listForQueue(this.client, vhost, this.args.name)
    if (type === 'exchange') return matching.listForExchange(this.client, vhost, this.args.name)
    throw new ToolError(
      `policies apply to queues and exchanges, not to '${type}': use --object-type queue or exchange.`,
      'software',
    )
  }
}
