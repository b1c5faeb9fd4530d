import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {RemovalCommand} from '../cli/base/removal.js'
import {bulkFlags, ifExistsFlag, timeout, vhost} from '../cli/parser/flags.js'
import {exchangeColumns} from '../cli/views/exchanges.js'
import * as exchanges from '../client/api/exchanges/index.js'
import {findOrList} from '../client/api/lookup.js'
import {keepTopicGrants} from '../client/api/permissions/topic_retention.js'
import {ExchangeNotFound} from '../client/broker_errors.js'
import type {HttpClient} from '../client/http/client.js'
import {NoSuchObject, ToolError} from '../lib/errors.js'
import type {Exchange} from '../model/topology.js'
import {findTopicGrantLoss, type TopicGrantLoss} from '../operations/state/topic_grants.js'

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
  static override exits = {
    ...RemovalCommand.exits,
    differs: 'Nothing was changed, because topic permissions would be lost, or --yes is missing for --match or --where',
  }
  static override columns = exchangeColumns
  static override defaultColumns = ['name', 'type']
  static override wording = {one: 'exchange', many: 'exchanges', verb: 'delete', done: 'deleted'}

  #loss: TopicGrantLoss = {restricted: []}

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
      inspect: (selected: readonly Exchange[]) => this.#inspect(selected),
      findBlocker: () => this.#loss.blocker,
      remove: ({name}: Exchange, client: HttpClient) => this.#remove(client, name),
    }
  }

  protected override async perform() {
    const {vhost} = this.flags
    const {exchange: name} = this.args
    const exchange = await exchanges.find(this.client, vhost, name)
    // The broker's refusal would look like a missing permission.
    if (exchange && name.startsWith('amq.'))
      throw new ToolError(`exchange '${name}' is built in, so it cannot be deleted.`, 'noPermission')
    await this.#inspect(exchange ? [exchange] : [])
    if (this.#loss.blocker) throw ToolError.bare(`Nothing was deleted. ${this.#loss.blocker}`, 'differs')
    try {
      await this.#remove(this.client, name)
    } catch (error) {
      if (!(error instanceof ExchangeNotFound)) throw error
      throw new NoSuchObject(`there is no exchange '${error.subject}' in vhost '${vhost}'.`, 'dataError')
    }
  }

  async #inspect(selected: readonly Exchange[]): Promise<void> {
    if (selected.length === 0) return
    this.#loss = await findTopicGrantLoss(this.client, this.flags.vhost, {
      exchangeNames: selected.map(({name}) => name),
    })
  }

  #remove(client: HttpClient, name: string): Promise<unknown> {
    const {vhost, 'if-unused': ifUnused} = this.flags
    // An auto-delete exchange may go with any of the selected ones.
    const restricted = this.#loss.restricted.flatMap((each) =>
      each.auto_delete || each.name === name ? each.name : [],
    )
    return keepTopicGrants(this.client, vhost, restricted, () => exchanges.remove(client, vhost, name, ifUnused))
  }
}
