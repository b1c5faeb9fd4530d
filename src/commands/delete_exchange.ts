import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {RemovalCommand} from '../cli/base/removal.js'
import {bulkFlags, ifExistsFlag, timeout, vhost} from '../cli/parser/flags.js'
import {exchangeColumns} from '../cli/views/exchanges.js'
import * as exchanges from '../client/api/exchanges/index.js'
import {findOrList} from '../client/api/lookup.js'
import {ExchangeNotFound} from '../client/broker_errors.js'
import type {HttpClient} from '../client/http/client.js'
import {NoSuchObject, ToolError} from '../lib/errors.js'
import type {Exchange} from '../model/topology.js'

export default class DeleteExchange extends RemovalCommand<typeof DeleteExchange, Exchange> {
  static override isExtension = true
  static override summary = 'Delete an exchange with its bindings'
  static override usage = 'delete_exchange <exchange> [--if-unused] [--if-exists]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders --if-unused events.old']
  static override section = 'Exchanges and bindings'
  static override guides = ['exchanges']
  static override access = 'the management tag and permission to configure the exchange'
  static override verifyWith = 'list_exchanges'
  static override args = {exchange: Args.string({required: true, description: 'Name of the exchange to delete'})}
  static override flags = {
    ...vhost,
    'if-unused': Flags.boolean({summary: 'Delete the exchange only if it has no bindings'}),
    ...timeout,
    ...ifExistsFlag,
    ...bulkFlags,
  }
  static override columns = exchangeColumns
  static override defaultColumns = ['name', 'type']
  static override wording = {one: 'exchange', many: 'exchanges', verb: 'delete', done: 'deleted'}

  protected override banner() {
    return `Deleting exchange '${this.args.exchange}' in vhost '${this.flags.vhost}' ...`
  }

  protected get targets() {
    const {client, flags} = this
    return {
      list: (fields: string[]) => exchanges.list(client, flags.vhost, fields),
      listNamed: (fields: string[], names: readonly string[]) =>
        findOrList(
          names,
          (name) => exchanges.find(client, flags.vhost, name),
          () => exchanges.list(client, flags.vhost, fields),
        ),
      remove: ({name}: Exchange, client: HttpClient) => exchanges.remove(client, flags.vhost, name, flags['if-unused']),
    }
  }

  protected override async perform() {
    const {vhost, 'if-unused': ifUnused} = this.flags
    // The broker's refusal would look like a missing permission.
    if (this.args.exchange.startsWith('amq.') && (await exchanges.find(this.client, vhost, this.args.exchange)))
      throw new ToolError(`exchange '${this.args.exchange}' is built in, so it cannot be deleted.`, 'noPermission')
    try {
      await exchanges.remove(this.client, vhost, this.args.exchange, ifUnused)
    } catch (error) {
      if (!(error instanceof ExchangeNotFound)) throw error
      throw new NoSuchObject(`there is no exchange '${error.subject}' in vhost '${vhost}'.`, 'dataError')
    }
  }
}
